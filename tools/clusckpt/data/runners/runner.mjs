// Runs a clusckpt-vectors/1 file against a clusckpt-adapter/1 adapter.
// Usage: node runner.mjs VECTORS.json READING COMMAND [ARGUMENT...]
// Prints one line per case: pass, fail, left (the adapter took another allowed path) or skip (the
// adapter refused, or lacks a call). Exit status: 1 if a case failed, 2 for a usage error.
import { spawn } from "node:child_process";
import { readFileSync } from "node:fs";
import { createInterface } from "node:readline";
import { isDeepStrictEqual as same } from "node:util";

const [path, reading, command, ...args] = process.argv.slice(2);
const file = JSON.parse(readFileSync(path, "utf8"));
const readings = new Set(file.cases.flatMap((one) => one.readings));
if (!readings.has(reading) || !command) {
  console.error("usage: node runner.mjs VECTORS.json READING COMMAND [ARGUMENT...]");
  console.error(`reading given: ${reading}; this file has cases for: ${[...readings].join(", ")}`);
  process.exit(2);
}
const adapter = spawn(command, args, { stdio: ["pipe", "pipe", "inherit"] });
const lines = createInterface({ input: adapter.stdout })[Symbol.asyncIterator]();

async function ask(method, params) {
  adapter.stdin.write(`${JSON.stringify({ jsonrpc: "2.0", id: 1, method, params })}\n`);
  const { value, done } = await lines.next();
  if (done) throw new Error(`the adapter exited during ${method}`);
  return JSON.parse(value);
}
// Compares only what the adapter reported; anything it omitted is ignored.
function agrees(seen, allowed) {
  const named = [seen, allowed].every((one) => one?.constructor === Object);
  if (!named) return same(seen, allowed);
  return Object.keys(seen).every((name) => name in allowed && agrees(seen[name], allowed[name]));
}
function returnedAs(returned, allowed) {
  const status = (file.statuses[returned] ?? returned) >>> 0;
  const fails = status !== 0 && status !== 997;
  return returned == null || allowed.includes(status) || (fails && allowed.includes("failing"));
}
function listedAs(output, ranks) {
  const strings = Buffer.from(output ?? "", "hex").toString("utf16le").split("\0").filter(Boolean);
  const isNext = (rank) => same(strings.splice(0, rank.length).sort(), [...rank].sort());
  return !ranks || output == null || (ranks.every(isNext) && strings.length === 0);
}
// After any error but a refusal, the effect of a declared call is unknown.
function afterError({ code, message }, where, isDeclared = true) {
  const isRefusal = [-32601, -32602, -32000].includes(code) || !isDeclared;
  return [isRefusal ? "skip" : "fail", `${where}: error ${code}: ${JSON.stringify(message)}`];
}
async function run({ start, steps }) {
  const { watch, ...cluster } = file.starts[start];
  const reset = await ask("reset", cluster);
  if (reset.error) return afterError(reset.error, "reset");
  for (const [number, { event: { call, ...params }, allowed, chosen }] of steps.entries()) {
    const { result, error } = await ask(call, params);
    if (error) return afterError(error, `step ${number + 1}: ${call}`, declared.includes(call));
    const lists = allowed.some((one) => one.listed || one.sizes); // `checkpoints` may echo the list
    const seen = (await ask("observe", lists ? { ...watch, checkpoints: [] } : watch)).result;
    const right = allowed.filter((one) => returnedAs(result.returned, one.returned)
      && listedAs(result.output, one.listed) && agrees(seen, file.observations[one.observed]));
    const got = `step ${number + 1}: ${call}: ${result.returned}, ${JSON.stringify(seen)}`;
    const told = (one) => `${one.returned}, ${JSON.stringify(file.observations[one.observed])}`;
    if (right.length === 0) return ["fail", `${got}; allowed: ${allowed.map(told).join(" or ")}`];
    if (right.every((one) => one.observed !== allowed[chosen].observed)) return ["left", got];
  }
  return ["pass", "all steps matched"];
}

const counts = { pass: 0, fail: 0, left: 0, skip: 0 };
const about = await ask("initialize", { protocol: "clusckpt-adapter/1", kit: "runner.mjs" });
if (about.error) throw new Error(`initialize failed: ${JSON.stringify(about.error)}`);
const declared = about.result?.calls ?? [];
for (const test of file.cases.filter((one) => one.readings.includes(reading))) {
  const [verdict, detail] = await run(test);
  console.log(verdict, test.id, detail);
  counts[verdict] += 1;
  if (verdict === "fail") process.exitCode = 1;
}
await ask("shutdown", {});
console.error(Object.entries(counts).map(([verdict, number]) => `${verdict} ${number}`).join(", "));
adapter.stdin.end();
