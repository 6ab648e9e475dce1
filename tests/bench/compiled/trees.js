function grow(d) {
  return d == 0 ? {l: null, r: null} : {l: grow(d - 1), r: grow(d - 1)}
}
function size(t) {
  return t.l === null ? 1 : 1 + size(t.l) + size(t.r)
}
const depth = 17, kept = grow(depth);
for (let d = 4; d <= depth; d += 2) {
  const rounds = 2 ** (depth - d + 4);
  let nodes = 0;
  for (let i = 0; i < rounds; i++) nodes += size(grow(d));
  console.log(`${rounds} trees of depth ${d}: ${nodes}`)
}
console.log('kept: ' + size(kept));
