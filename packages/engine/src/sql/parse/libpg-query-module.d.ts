/** The WebAssembly module under the package's own functions, which keep one instance for good. */
declare module "libpg-query/wasm/libpg-query.js" {
  export interface PgQueryInstance {
    readonly HEAPU8: Uint8Array;
    getValue(pointer: number, type: "i32"): number;
    UTF8ToString(pointer: number): string;
    stringToUTF8(text: string, pointer: number, bytesMax: number): void;
    lengthBytesUTF8(text: string): number;
    _malloc(bytes: number): number;
    _free(pointer: number): void;
    _wasm_parse_query_raw(text: number): number;
    _wasm_free_parse_result(result: number): void;
    _wasm_scan(text: number): number;
    _wasm_free_detailed_result(result: number): void;
  }

  const instantiate: () => Promise<PgQueryInstance>;
  export default instantiate;
}
