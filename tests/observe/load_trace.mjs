// Loads Chrome JSON with the importer of Chromium's DevTools, and prints what it found.
// Usage: node load_trace.mjs NODE_MODULES FILE
import { pathToFileURL } from "node:url";

const [modules, file] = process.argv.slice(2);
const engine = await import(pathToFileURL(`${modules}/@paulirish/trace_engine/analyze-trace.mjs`));
const { data } = (await engine.analyzeTrace(file)).parsedTrace;

const slices = {};
for (const [pid, { threads }] of data.Renderer.processes) {
  const node = data.Meta.processNames.get(pid).args.name;
  // The importer leaves a slice out of its tree if it overlaps another one without nesting in it.
  const nested = [...threads.values()].flatMap((thread) => thread.entries.filter((each) => data.Renderer.entryToNode.has(each)));
  slices[node] = nested.filter((each) => each.ph === "X").map((each) => each.args.id).sort((a, b) => a - b);
}
const arrows = data.Flows.flows.map((flow) => flow.map((each) => each.args.id));
console.log(JSON.stringify({ slices, arrows }));
