import { Client, type Connection, type DatabaseError, type Submittable } from "pg";

/** pg's connection has these, and its types do not. */
interface CopyConnection extends Connection {
  query(text: string): void;
  sendCopyFromChunk(chunk: Uint8Array): void;
  endCopyFrom(): void;
}

/** What came of a COPY … FROM STDIN: its tag, or the code, message and context of the error. */
export type CopyOutcome = string;

/** One COPY … FROM STDIN as pg runs a query: it calls these while the query is the present one. */
class CopyIn implements Submittable {
  readonly outcome: Promise<CopyOutcome>;
  readonly #statement: string;
  readonly #input: Uint8Array;
  #settle: (outcome: CopyOutcome) => void = () => undefined;
  #answer = "";

  constructor(statement: string, input: Uint8Array) {
    this.#statement = statement;
    this.#input = input;
    this.outcome = new Promise((resolve) => {
      this.#settle = resolve;
    });
  }

  submit(connection: Connection): void {
    (connection as CopyConnection).query(this.#statement);
  }

  handleCopyInResponse(connection: CopyConnection): void {
    if (this.#input.length > 0) connection.sendCopyFromChunk(this.#input);
    connection.endCopyFrom();
  }

  handleCommandComplete(message: { readonly text: string }): void {
    this.#answer = message.text;
  }

  handleError(error: DatabaseError): void {
    // pg says no more to a query that has failed.
    this.#settle(`${error.code} ${error.message} | ${error.where ?? ""}`);
  }

  handleReadyForQuery(): void {
    this.#settle(this.#answer);
  }
}

/** One COPY … TO STDOUT. It keeps each message of data as a text of one character for each byte. */
class CopyOut implements Submittable {
  readonly #statement: string;
  readonly #messages: string[] = [];
  readonly #done: (messages: readonly string[]) => void;
  readonly handleError: (error: DatabaseError) => void;

  constructor(
    statement: string,
    done: (messages: readonly string[]) => void,
    fail: (error: DatabaseError) => void,
  ) {
    this.#statement = statement;
    this.#done = done;
    this.handleError = fail;
  }

  submit(connection: Connection): void {
    (connection as CopyConnection).query(this.#statement);
  }

  handleCopyData({ chunk }: { readonly chunk: Buffer }): void {
    this.#messages.push(chunk.toString("latin1"));
  }

  handleCommandComplete(): void {}

  handleReadyForQuery(): void {
    this.#done(this.#messages);
  }
}

/** A PostgreSQL that takes COPY, in a schema of its own. */
export class CopyOracle {
  readonly #client: Client;

  private constructor(client: Client) {
    this.#client = client;
  }

  static async open(url: string): Promise<CopyOracle> {
    const client = new Client(url);
    await client.connect();
    await client.query("DROP SCHEMA IF EXISTS holo_copy CASCADE; CREATE SCHEMA holo_copy");
    await client.query("SET search_path = holo_copy");
    return new CopyOracle(client);
  }

  async copyIn(statement: string, input: Uint8Array): Promise<CopyOutcome> {
    return this.#client.query(new CopyIn(statement, input)).outcome;
  }

  copyOut(statement: string): Promise<readonly string[]> {
    return new Promise((resolve, reject) => {
      this.#client.query(new CopyOut(statement, resolve, reject));
    });
  }

  async rows(text: string): Promise<readonly unknown[]> {
    const { rows } = await this.#client.query<unknown[]>({ text, rowMode: "array" });
    return rows;
  }

  async close(): Promise<void> {
    await this.#client.query("DROP SCHEMA holo_copy CASCADE");
    await this.#client.end();
  }
}
