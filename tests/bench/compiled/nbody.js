const solar = 39.47841760435743, days = 365.24;
function body(x, y, z, vx, vy, vz, mass) {
  return {
    x, y, z, vx, vy, vz, mass
  }
}
const s = [
  body(0, 0, 0, 0, 0, 0, solar),
  body(
      4.84143144246472090, -1.16032004402742839, -0.103622044471123109, 0.00166007664274403694 * days,
      0.00769901118419740425 * days, -0.0000690460016972063023 * days, 0.000954791938424326609 * solar),
  body(
      8.34336671824457987, 4.12479856412430479, -0.403523417114321381, -0.002767425107264113 * days,
      0.00499852801234917238 * days, 0.0000230417297573763929 * days, 0.000285885980666130812 * solar),
  body(
      12.8943695621391310, -15.1111514016986312, -0.223307578892655734, 0.00296460137564761618 * days,
      0.00237847173959480950 * days, -0.0000296589568540237556 * days, 0.0000436624404335156298 * solar),
  body(
      15.3796971148509165, -25.9193146099879641, 0.179258772950371181, 0.00268067772490389322 * days,
      0.00162824170038242295 * days, -0.0000951592254519715870 * days, 0.0000515138902046611451 * solar)
];
function energy(s) {
  let e = 0;
  const n = s.length;
  for (let i = 0; i < n; i++) {
    const b = s[i];
    e += 0.5 * b.mass * (b.vx * b.vx + b.vy * b.vy + b.vz * b.vz);
    for (let j = i + 1; j < n; j++) {
      const c = s[j], dx = b.x - c.x, dy = b.y - c.y, dz = b.z - c.z;
      e -= b.mass * c.mass / Math.sqrt(dx * dx + dy * dy + dz * dz)
    }
  }
  return e
}
function advance(s, dt) {
  const n = s.length;
  for (let i = 0; i < n; i++) {
    const b = s[i];
    for (let j = i + 1; j < n; j++) {
      const c = s[j], dx = b.x - c.x, dy = b.y - c.y, dz = b.z - c.z, d = dx * dx + dy * dy + dz * dz,
            pull = dt / (d * Math.sqrt(d)), here = c.mass * pull, there = b.mass * pull;
      b.vx -= dx * here;
      b.vy -= dy * here;
      b.vz -= dz * here;
      c.vx += dx * there;
      c.vy += dy * there;
      c.vz += dz * there
    }
  }
  for (let i = 0; i < n; i++) {
    const b = s[i];
    b.x += dt * b.vx;
    b.y += dt * b.vy;
    b.z += dt * b.vz
  }
}
let px = 0, py = 0, pz = 0;
for (const b of s) {
  px += b.vx * b.mass;
  py += b.vy * b.mass;
  pz += b.vz * b.mass
}
s[0].vx = -px / solar;
s[0].vy = -py / solar;
s[0].vz = -pz / solar;
console.log(Math.floor(energy(s) * 1e9));
for (let k = 0; k < 2000000; k++) advance(s, 0.01);
console.log(Math.floor(energy(s) * 1e9));
