// The same programs for node; the argument names one.
const lines = name => require('fs').readFileSync(name, 'latin1').trimEnd().split('\n');
const add = (map, key, n) => map.set(key, (map.get(key) ?? 0) + n);
const most = map => [...map].reduce((a, b) => b[1] > a[1] || (b[1] === a[1] && b[0] < a[0]) ? b : a).join(' ');
const made = (length, f) => Array.from({length}, (_, i) => f(i));

({
  strhash() {
    const seen = new Map();
    for (let i = 0, state = 42; i < 5e6; i++) {
      state = (Math.imul(state, 1103515245) + 12345) & 0x7fffffff;
      add(seen, `key-${(state >> 16) % 5000}`, 1);
    }
    console.log(seen.size, most(seen));
  },
  knucleotide() {
    let state = 42;
    const text = made(1e6, () => (state = (state * 3877 + 29573) % 139968, 'acgt'[(state >= 42000) + (state >= 70000) + (state >= 98000)])).join('');
    for (let length = 1; length <= 6; length++) {
      const counts = new Map();
      for (let i = 0; i + length <= text.length; i++) add(counts, text.slice(i, i + length), 1);
      console.log(`${length}: ${counts.size} kinds, most ${most(counts)}`);
    }
  },
  json() {
    const text = JSON.stringify(made(200000, i => ({id: i, name: `row ${i}`, tags: [`t${i % 7}`, `u${i % 3}`], score: i * i % 1000})));
    const read = JSON.parse(text), tags = new Map();
    let scores = 0;
    for (const row of read) {
      scores += row.score + row.id;
      for (const tag of row.tags) add(tags, tag, 1);
    }
    console.log(text.length, read.length, scores, tags.get('t3'), tags.get('u0'));
  },
  wordcount() {
    const counts = new Map();
    for (const line of lines('books.txt')) for (const word of line.match(/[A-Za-z]+/g) ?? []) add(counts, word.toLowerCase(), 1);
    console.log(counts.size, counts.get('the'));
  },
  counters() {
    const hits = new Map(), sent = new Map();
    for (const line of lines('access.log')) {
      const parts = line.split(' ');
      add(hits, `${parts[2]} ${parts[3]}`, 1);
      add(sent, parts[0], Number(parts[4]));
    }
    console.log(hits.size, sent.size, Math.max(...sent.values()));
  },
  reshape() {
    let size = 0;
    for (const line of lines('events.json')) {
      const e = JSON.parse(line);
      size += JSON.stringify({id: e.id, who: e.user.name, tags: e.tags.length, total: e.price * e.count}).length;
    }
    console.log(size);
  },
  report() {
    let out = '';
    for (let i = 0; i < 2e6; i++) out += `item ${i}: ${i * 7 % 1000} of ${i % 13}\n`;
    console.log(out.length);
  },
  join() {
    const users = made(1e5, i => ({name: `user${i}`, city: `city${i % 100}`}));
    const orders = made(1e6, i => ({user: `user${i * 7919 % 120000}`, amount: i % 500}));
    const byName = new Map(users.map(u => [u.name, u])), byCity = new Map();
    for (const o of orders) {
      const city = byName.get(o.user)?.city;
      if (city) byCity.get(city)?.push(o.amount) ?? byCity.set(city, [o.amount]);
    }
    console.log(byCity.size, byCity.get('city7').reduce((a, b) => a + b));
  },
  twokeys() {
    const rows = made(5e5, i => ({id: i, city: `city${i * 31 % 1000}`, score: i * 7919 % 10007}));
    rows.sort((a, b) => a.city < b.city ? -1 : a.city > b.city ? 1 : b.score - a.score);
    console.log(rows[0].id, rows.at(-1).id);
  },
})[process.argv[2]]();
