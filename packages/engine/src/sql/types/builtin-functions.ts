import { aggregateFunctions } from "./functions-aggregate.ts";
import { arithmeticOperators } from "./functions-arithmetic.ts";
import { arrayFunctions, arrayOperators } from "./functions-array.ts";
import { byteFunctions } from "./functions-bytes.ts";
import { comparisonOperators } from "./functions-comparison.ts";
import { dateTimeFunctions, dateTimeOperators } from "./functions-datetime.ts";
import { encodingFunctions } from "./functions-encoding.ts";
import { enumFunctions } from "./functions-enum.ts";
import { extractFunctions } from "./functions-extract.ts";
import { formatFunctions } from "./functions-format.ts";
import { hashFunctions } from "./functions-hash.ts";
import { identifierFunctions } from "./functions-identifier.ts";
import { callableIoFunctions } from "./functions-io.ts";
import { jsonFunctions, jsonOperators } from "./functions-json.ts";
import { jsonRecordFunctions } from "./functions-json-record.ts";
import { jsonpathFunctions, jsonpathOperators } from "./functions-jsonpath.ts";
import { mathFunctions } from "./functions-math.ts";
import { orderedSetAggregates } from "./functions-ordered-set.ts";
import { patternFunctions, patternOperators } from "./functions-pattern.ts";
import { rangeFunctions, rangeOperators } from "./functions-range.ts";
import { recordImageOperators } from "./functions-record-image.ts";
import { setReturningFunctions } from "./functions-set.ts";
import { textFunctions, textOperators } from "./functions-text.ts";
import { typeFunctions } from "./functions-type.ts";
import { windowFunctions } from "./functions-window.ts";
import type { ScalarFunction, SqlFunction } from "./function.ts";
import { functionsOfOperators } from "./postgres-operators.ts";
import { buildFunctionRegistry } from "./registry.ts";
import type { FunctionRegistry } from "./registry.ts";
import { builtinTypes } from "./type.ts";

const operatorLists: readonly (readonly ScalarFunction[])[] = [
  comparisonOperators,
  recordImageOperators,
  arithmeticOperators,
  textOperators,
  patternOperators,
  dateTimeOperators,
  arrayOperators,
  rangeOperators,
  jsonOperators,
  jsonpathOperators,
  builtinTypes.flatMap((type) => type.operators),
];

const functionLists: readonly (readonly SqlFunction[])[] = [
  // First, because some of them have definitions of their own, which replace these.
  functionsOfOperators(operatorLists.flat()),
  mathFunctions,
  textFunctions,
  identifierFunctions,
  patternFunctions,
  byteFunctions,
  encodingFunctions,
  hashFunctions,
  dateTimeFunctions,
  extractFunctions,
  formatFunctions,
  arrayFunctions,
  rangeFunctions,
  enumFunctions,
  jsonFunctions,
  jsonRecordFunctions,
  jsonpathFunctions,
  aggregateFunctions,
  orderedSetAggregates,
  setReturningFunctions,
  windowFunctions,
  typeFunctions,
  callableIoFunctions,
  builtinTypes.flatMap((type) => type.functions),
];

/** The registry of everything in this folder plus what others bring (pg_* session functions). */
export function builtinFunctionRegistry(
  extra: readonly (readonly SqlFunction[])[] = [],
): FunctionRegistry {
  return buildFunctionRegistry([...functionLists, ...extra], operatorLists);
}
