// A browser with one page on Jupyter, for a program that asks for things: a line of JSON comes in, {"do": WHAT, ..}, and a line goes
// out, {"value": ..} or {"error": ..}. notebook.py is that program. $M31_NODE_MODULES says where playwright-core is.
import {createRequire} from 'node:module';
import {createInterface} from 'node:readline';

const {chromium} = createRequire(process.env.M31_NODE_MODULES + '/')('playwright-core');

const browser = await chromium.launch({executablePath: '/usr/bin/chromium', args: ['--no-sandbox', '--disable-gpu', '--disable-dev-shm-usage']});
const context = await browser.newContext({viewport: {width: 1200, height: 1600}});
let page = null;
const complaints = [];

// Nothing but the server is asked for anything.
await context.route(url => url.hostname !== '127.0.0.1', route => route.abort());

// What a code cell shows. (Runs in the page.)
function readCells() {
  return Jupyter.notebook.get_cells().map((cell, index) => {
    const made = {index, type: cell.cell_type, source: cell.get_text()};
    if (cell.cell_type !== 'code') return made;
    const area = cell.element[0].querySelector('.output');
    const all = selector => [...area.querySelectorAll(selector)];
    return {
      ...made,
      prompt: cell.input_prompt_number,
      text: all('.output_subarea').map(each => each.innerText).join('\n'),
      kinds: cell.output_area.outputs.map(each => each.output_type),
      mimes: cell.output_area.outputs.flatMap(each => Object.keys(each.data || {})),
      errors: all('.output_error').map(each => each.innerText),
      stderr: all('.output_stderr').map(each => each.innerText),
      tables: all('table').map(table => [...table.rows].map(row => [...row.cells].map(each => each.innerText.trim()))),
      svgs: all('svg').map(each => ({width: each.getBoundingClientRect().width, height: each.getBoundingClientRect().height, text: each.textContent})),
    };
  });
}

const actions = {
  async visit({url, timeout_ms}) {
    if (page) await page.close();
    page = await context.newPage();
    if (timeout_ms) page.setDefaultTimeout(timeout_ms);
    page.on('pageerror', error => complaints.push(error.stack || String(error)));
    page.on('dialog', dialog => dialog.accept());
    await page.goto(url, {waitUntil: 'domcontentloaded'});
  },
  async reload() { await page.reload({waitUntil: 'domcontentloaded'}); },
  async photograph({path}) { await page.screenshot({path}); },
  async open({url}) {
    await actions.visit({url});
    await page.waitForFunction(() => window.Jupyter && Jupyter.notebook && Jupyter.notebook._fully_loaded && Jupyter.notebook.kernel &&
                                     Jupyter.notebook.kernel.is_connected(), null, {timeout: 60_000});
  },
  // Until the kernel has nothing to do, no cell waits for it, and all that it said has come: replies and outputs have ways of their own, but
  // outputs keep their order, so that they are here when it is idle after one more question.
  async wait({timeout_ms = 60_000}) {
    await page.waitForFunction(() => {
      const notebook = Jupyter.notebook;
      return notebook.kernel && notebook.kernel.is_connected() && !notebook.kernel_busy &&
             !notebook.get_cells().some(cell => cell.cell_type === 'code' && cell.input_prompt_number === '*');
    }, null, {timeout: timeout_ms, polling: 50});
    await page.evaluate(() => new Promise(resolve => {
      const status = message => { if (message.content.execution_state === 'idle') resolve(null); };
      Jupyter.notebook.kernel.send_shell_message('kernel_info_request', {}, {iopub: {status}});
    }));
  },
  async wait_for({selector, timeout_ms = 20_000}) { await page.waitForSelector(selector, {timeout: timeout_ms}); },
  async wait_true({code, timeout_ms = 20_000}) { await page.waitForFunction(code, null, {timeout: timeout_ms, polling: 50}); },
  async run_all() {
    await page.click('#celllink');
    await page.click('#run_all_cells a');
  },
  async cells() { return page.evaluate(readCells); },
  async evaluate({code}) { return page.evaluate(code); },
  // Puts a text into a cell, the cursor at its end, and the keyboard there.
  async edit({index, text}) {
    await page.evaluate(([index, text]) => {
      const cell = Jupyter.notebook.get_cell(index);
      Jupyter.notebook.select(index);
      cell.set_text(text);
      Jupyter.notebook.edit_mode();
      cell.focus_editor();
      cell.code_mirror.setCursor(cell.code_mirror.lineCount(), 0);
      cell.code_mirror.execCommand('goDocEnd');
    }, [index, text]);
  },
  async type({text}) { await page.keyboard.type(text); },
  async press({key}) { await page.keyboard.press(key); },
  // Drags a slider's handle to a fraction of its track.
  async drag({handle, track, fraction}) {
    await page.hover(handle);
    const box = await page.locator(track).boundingBox();
    await page.mouse.down();
    await page.mouse.move(box.x + fraction * box.width, box.y + box.height / 2);
    await page.mouse.up();
  },
  async click({selector}) { await page.click(selector); },
  async texts({selector}) { return page.locator(selector).allInnerTexts(); },
  async answer({text}) {
    await page.fill('input.raw_input', text);
    await page.press('input.raw_input', 'Enter');
  },
  async interrupt() { await page.click('[data-jupyter-action="jupyter-notebook:interrupt-kernel"]'); },
  async restart() {
    await page.click('[data-jupyter-action="jupyter-notebook:confirm-restart-kernel"]');
    await page.click('.modal-footer .btn-danger');
    await page.waitForSelector('.modal', {state: 'detached'});
  },
  async screenshot({path}) {
    await page.evaluate(() => { const site = document.getElementById('site'); site.style.height = 'auto'; site.style.overflow = 'visible'; });
    await page.screenshot({path, fullPage: true});
  },
  async complaints() { return complaints; },
};

for await (const line of createInterface({input: process.stdin})) {
  const asked = JSON.parse(line);
  let answer;
  try {
    answer = {value: (await actions[asked.do](asked)) ?? null};
  } catch (error) {
    answer = {error: String(error)};
  }
  process.stdout.write(JSON.stringify(answer) + '\n');
}
await browser.close();
