// How Jupyter Notebook 6 colours and indents cells of M31: a mode for CodeMirror 5, loaded with the kernel.
define(['base/js/namespace', 'codemirror/lib/codemirror'], function (Jupyter, CodeMirror) {
  'use strict';

  function set(words) {
    var made = Object.create(null);
    words.split(' ').forEach(function (word) { made[word] = true; });
    return made;
  }
  var keywords = set('and assert break catch continue elif else finally fn for if import in match move not or raise return ' +
                     'select spawn test try type uses var while');
  var atoms = set('True False None');
  var builtins = set('print help reflect explain stdin PARENT native host');
  var capabilities = set('clock fs host http net random sh stdin sys time');
  var name = /^[A-Za-z_\u00a1-\uffff][\w\u00a1-\uffff]*/;
  var number = new RegExp('^(?:0[xX][0-9a-fA-F_]+|0[bB][01_]+|0[oO][0-7_]+|' +
                          '[0-9][0-9_]*(?:\\.[0-9][0-9_]*)?(?:[eE][+-]?[0-9]+)?(?:ns|us|ms|s|min|h|d|kib|mib|gib|tib|kb|mb|gb|tb)?)' +
                          '(?![\\w\\u00a1-\\uffff])');
  var operator = /^(?:\.\.\.|\.\.=|\.\.|\?\.|\?\?|=>|->|==|!=|<=|>=|\*\*=?|\/\/=?|[+\-*]%=?|[+\-*\/%]=?|[=<>|?])/;
  var goesBack = /^(?:elif\b|else\b|catch\b|finally\b)/;

  function last(stack) { return stack[stack.length - 1]; }

  // Reads on in the string on top of the stack, up to its end, an escape or a hole.
  function inString(stream, state) {
    var string = last(state.stack);
    while (!stream.eol()) {
      if (stream.match(string.end)) {
        state.stack.pop();
        return 'string';
      }
      if (!string.raw && stream.peek() === '\\') {
        if (!string.bytes && stream.match('\\(', false)) {
          if (stream.pos > stream.start) return 'string';
          stream.match('\\(');
          state.stack.push({hole: true, depth: 0});
          return 'string-2';
        }
        stream.next();
      }
      stream.next();
    }
    if (string.end.length === 1) state.stack.pop();      // it ends with its line
    return 'string';
  }

  function token(stream, state) {
    var top = last(state.stack);
    if (stream.sol()) {
      // A string's hole ends with its line, unless the string may be longer than that.
      while (top && top.hole && state.stack.length > 1 && state.stack[state.stack.length - 2].end.length === 1) {
        state.stack.length -= 2;
        top = last(state.stack);
      }
      if (!top || top.hole) {
        var blank = /^\s*$/.test(stream.string);
        if (!blank && !state.brackets.length) {
          state.lineIndent = stream.indentation();
          state.heads = state.heads.filter(function (head) { return head.indent < state.lineIndent || !state.lineIndent && !head.indent; });
        }
        if (!blank) state.tail = state.head = '';
      }
    }
    if (top && !top.hole) return inString(stream, state);
    if (stream.eatSpace()) return null;
    var first = !state.head;
    var style = lexeme(stream, state, first);
    if (style !== 'comment') {
      state.tail = stream.current();
      if (first) state.head = state.tail;
      if (state.tail === ':' && !state.brackets.length && /^(?:if|elif|else|for|while|try|catch|match|select|fn|test)$/.test(state.head)) {
        state.heads = state.heads.filter(function (head) { return head.indent < state.lineIndent; });
        state.heads.push({word: state.head, indent: state.lineIndent});
      }
    }
    return style;
  }

  function lexeme(stream, state, first) {
    if (stream.peek() === '#') {
      var isDoc = stream.match('##', false);
      stream.skipToEnd();
      return isDoc ? 'comment doc' : 'comment';
    }
    var open = stream.match(/^([rb]?)("""|'''|"|')/);
    if (open) {
      state.stack.push({end: open[2], raw: open[1] === 'r', bytes: open[1] === 'b'});
      state.after = '';
      return inString(stream, state);
    }
    if (stream.match(number)) return 'number';
    if (first && stream.match(/^:[A-Za-z]\w*/)) return 'meta';
    var top = last(state.stack);
    if (stream.match(/^[(\[{]/)) {
      if (top && top.hole) top.depth += 1;
      state.brackets.push({indent: state.lineIndent});
      return 'bracket';
    }
    if (stream.match(/^[)\]}]/)) {
      if (top && top.hole && stream.current() === ')' && top.depth === 0) {
        state.stack.pop();
        return 'string-2';
      }
      if (top && top.hole && top.depth > 0) top.depth -= 1;
      var closed = state.brackets.pop();
      if (closed) state.lineIndent = closed.indent;
      return 'bracket';
    }
    var before = state.after;
    var word = stream.match(name);
    if (word) {
      word = word[0];
      state.after = word;
      if (before === '.') return 'property';
      if (before === 'fn') return 'def';
      if (before === 'type') return 'def';
      if (keywords[word]) return 'keyword';
      if (atoms[word]) return 'atom';
      if (/^[A-Z]/.test(word)) return /^[A-Z][A-Z0-9_]+$/.test(word) ? 'variable-2' : 'variable-3';
      if (builtins[word]) return 'builtin';
      if (capabilities[word] && stream.peek() === '.') return 'builtin';
      if (stream.match(/^:(?!:)/, false) && state.brackets.length) return 'attribute';
      return 'variable';
    }
    state.after = '';
    if (stream.match(operator)) {
      if (/^\??\.$/.test(stream.current())) state.after = '.';
      return 'operator';
    }
    if (stream.next() === '.') state.after = '.';
    return null;
  }

  CodeMirror.defineMode('m31', function (config) {
    return {
      startState: function () {
        return {stack: [], brackets: [], heads: [], lineIndent: 0, head: '', tail: '', after: ''};
      },
      copyState: function (state) {
        return {
          stack: state.stack.map(function (each) { return Object.assign({}, each); }),
          brackets: state.brackets.slice(), heads: state.heads.slice(),
          lineIndent: state.lineIndent, head: state.head, tail: state.tail, after: state.after
        };
      },
      token: token,
      blankLine: function (state) { state.after = ''; },
      indent: function (state, textAfter) {
        var top = last(state.stack);
        if (top && !top.hole) return CodeMirror.Pass;
        var unit = config.indentUnit;
        if (state.tail === ':' || state.tail === '=>') return state.lineIndent + unit;
        if (state.brackets.length) return last(state.brackets).indent + (/^[)\]}]/.test(textAfter) ? 0 : unit);
        if (goesBack.test(textAfter)) {
          for (var i = state.heads.length - 1; i >= 0; --i)
            if (state.heads[i].indent < state.lineIndent && /^(?:if|elif|for|while|try|catch)$/.test(state.heads[i].word)) return state.heads[i].indent;
          return state.lineIndent;
        }
        if (/^(?:return|break|continue|raise)$/.test(state.head)) return Math.max(0, state.lineIndent - unit);
        return state.lineIndent;
      },
      electricInput: /^\s*(?:[)\]}]|else:|elif |catch |catch:|finally:)$/,
      lineComment: '#',
      closeBrackets: {pairs: "()[]{}''\"\"", triples: "'\""},
      fold: 'indent'
    };
  });
  CodeMirror.defineMIME('text/x-m31', 'm31');
  if (CodeMirror.modeInfo && !CodeMirror.findModeByName('M31'))
    CodeMirror.modeInfo.push({name: 'M31', mime: 'text/x-m31', mode: 'm31', ext: ['m31']});

  // Cells that were there before the mode was.
  function renew() {
    var notebook = Jupyter && Jupyter.notebook;
    if (!notebook) return;
    notebook.get_cells().forEach(function (cell) {
      if (cell.cell_type !== 'code') return;
      cell.code_mirror.setOption('indentUnit', 2);
      cell.code_mirror.setOption('tabSize', 2);
      cell.code_mirror.setOption('mode', 'm31');
    });
  }

  // This kernel completes words also while a cell runs; the notebook takes it that none does, and would not ask.
  function completeWhileBusy(completer) {
    Object.defineProperty(completer.Completer.prototype, 'skip_kernel_completion', {get: function () { return false; }, set: function () {}, configurable: true});
    if (Jupyter && Jupyter.notebook)
      Jupyter.notebook.get_cells().forEach(function (cell) { if (cell.completer) delete cell.completer.skip_kernel_completion; });
  }

  // A plot comes as SVG and as an image in HTML: only the first tells its values under the pointer.
  function preferSvg(order) {
    order.splice(order.indexOf('image/svg+xml'), 1);
    order.splice(order.indexOf('text/html'), 0, 'image/svg+xml');
  }

  function control(widget) {
    var labels = widget.state._options_labels, isSlider = widget.state._view_name === 'SelectionSliderView';
    var box = document.createElement('label'), input = document.createElement(isSlider ? 'input' : 'select'), shown = document.createElement('span');
    if (isSlider) Object.assign(input, {type: 'range', min: 0, max: labels.length - 1});
    else labels.forEach(function (label, i) { input.add(new Option(label, i)); });
    function tell() { shown.textContent = isSlider ? labels[input.value] : ''; }
    input.value = widget.state.index;
    input.oninput = function () {
      tell();
      widget.comm.send({method: 'update', state: {index: Number(input.value)}});
    };
    tell();
    input.style.width = '16em';
    box.style.cssText = 'display: flex; gap: 1em; align-items: center; font-weight: normal';
    box.append(widget.state.description, input, shown);
    return box;
  }

  // `slider` and `choice`. Debian's extension for widgets speaks an older protocol, and may be loaded after this file.
  function drawControls(OutputArea) {
    var mime = 'application/vnd.jupyter.widget-view+json', widgets = {};
    function append(view, metadata, element) {
      var area = this.create_output_subarea(metadata, 'm31-control', mime);
      area.append(widgets[view.model_id] ? control(widgets[view.model_id]) : 'Run the cell to get this control.');
      this.keyboard_manager.register_events(area);
      element.append(area);
      return area;
    }
    Jupyter.notebook.events.on('execute.CodeCell', function () {
      if (!/^m31/.test(Jupyter.notebook.kernel.name)) return;
      if (OutputArea.append_map[mime] !== append) OutputArea.prototype.register_mime_type(mime, append, {safe: true, index: 0});
      Jupyter.notebook.kernel.comm_manager.register_target('jupyter.widget', function (comm, message) {
        widgets[comm.comm_id] = {comm: comm, state: message.content.data.state};
      });
    });
  }

  return {
    onload: function () {
      require(['notebook/js/codecell', 'notebook/js/completer', 'notebook/js/outputarea'], function (codecell, completer, outputarea) {
        codecell.CodeCell.options_default.cm_config.indentUnit = 2;
        codecell.CodeCell.options_default.cm_config.tabSize = 2;
        renew();
        preferSvg(outputarea.OutputArea.display_order);
        completeWhileBusy(completer);
        drawControls(outputarea.OutputArea);
      });
    }
  };
});
