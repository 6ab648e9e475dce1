// The tokenizer and the indentation rules of M31, in the form that CodeMirror 5 (kernel.js) and 6 (lab/editor.js) share.

// The formatter indents by this many spaces.
export const indentUnit = 2;

function set(words) {
  var made = Object.create(null);
  words.split(' ').forEach(function (word) { made[word] = true; });
  return made;
}
var keywords = set('and break catch continue elif else finally fn for if import in match move not or raise return select spawn try type while');
var contextual = set('after assert test uses var');      // these are ordinary names unless an operand follows
var atoms = set('True False None');
var builtins = set('print help reflect explain stdin PARENT native host');
var capabilities = set('clock fs host http net random sh stdin sys time');
var name = /^[A-Za-z_\u00a1-\uffff][\w\u00a1-\uffff]*/;
var number = new RegExp('^(?:0[xX][0-9a-fA-F_]+|0[bB][01_]+|0[oO][0-7_]+|' +
                        '[0-9][0-9_]*(?:\\.[0-9][0-9_]*)?(?:[eE][+-]?[0-9]+)?(?:ns|us|ms|s|min|h|d|kib|mib|gib|tib|kb|mb|gb|tb)?)' +
                        '(?![\\w\\u00a1-\\uffff])');
var operator = /^(?:\.\.\.|\.\.=|\.\.|\?\.|\?\?|=>|->|==|!=|<=|>=|\*\*=?|\/\/=?|[+\-*]%=?|[+\-*/%]=?|[=<>|?])/;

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
      if (!blank) {
        state.lineIndent = stream.indentation();
        state.tail = state.head = '';
      }
      if (!blank && !state.brackets.length && !/^\s*#/.test(stream.string))
        state.heads = state.heads.filter(head => head.indent < state.lineIndent);
    }
  }
  if (top && !top.hole) return inString(stream, state);
  if (stream.eatSpace()) return null;
  var first = !state.head;
  var style = lexeme(stream, state, first);
  if (style !== 'comment') {
    state.tail = stream.current();
    if (first) state.head = state.tail;
    // `heads` has the open statements that a later `elif`, `else`, `catch` or `finally` could continue.
    if (style === 'keyword' && !state.brackets.length && /^(?:if|elif|else|try|catch|finally)$/.test(state.tail)) {
      state.heads = state.heads.filter(head => head.indent < state.lineIndent);
      state.heads.push({word: state.tail, indent: state.lineIndent});
    }
  }
  return style;
}

function lexeme(stream, state, first) {
  if (stream.peek() === '#') {
    stream.skipToEnd();
    return 'comment';
  }
  var open = stream.match(/^([rb]?)("""|'''|"|')/);
  if (open) {
    state.stack.push({end: open[2], raw: open[1] === 'r', bytes: open[1] === 'b'});
    state.after = '';
    return inString(stream, state);
  }
  if (stream.match(number)) return 'number';
  if (first && stream.match(/^:[A-Za-z]\w*/)) return 'meta';
  var top = last(state.stack), before = state.after;
  state.after = '';
  if (stream.match(/^[([{]/)) {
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
  var word = stream.match(name);
  if (word) {
    word = word[0];
    state.after = word;
    if (before === '.') return 'property';
    if (before === 'fn') return 'def';
    if (before === 'type') return 'def';
    if (keywords[word]) return 'keyword';
    if (contextual[word] && stream.match(/^ +[\w"'({[]/, false) && !stream.match(/^ +(?:in|if|and|or|for)\b/, false)) return 'keyword';
    if (atoms[word]) return 'atom';
    if (/^[A-Z]/.test(word)) return /^[A-Z][A-Z0-9_]+$/.test(word) ? 'variable-2' : 'variable-3';
    if (builtins[word]) return 'builtin';
    if (capabilities[word] && stream.peek() === '.') return 'builtin';
    if (stream.match(/^:(?!:)/, false) && state.brackets.length) return 'attribute';
    return 'variable';
  }
  if (stream.match(operator)) {
    if (/^\??\.$/.test(stream.current())) state.after = '.';
    return 'operator';
  }
  if (stream.next() === '.') state.after = '.';
  return null;
}

export const tokenizer = {
  startState: function () {
    return {stack: [], brackets: [], heads: [], lineIndent: 0, head: '', tail: '', after: ''};
  },
  copyState: function (state) {
    return {...state, stack: state.stack.map(each => ({...each})), brackets: state.brackets.slice(), heads: state.heads.slice()};
  },
  token: token,
  blankLine: function (state) { state.after = ''; }
};

// A line is indented again as soon as its beginning matches this.
export const reindentOn = /^\s*(?:[)\]}]|else:|elif |catch |catch:|finally:)$/;

// Returns the indentation of a line that begins with `text`, or null to leave it as it is. `state` is that of the
// tokenizer before the line, and `present` is the indentation that the line has.
export function indentation(state, text, present) {
  var top = last(state.stack);
  if (top && !top.hole) return null;
  var closes = /^[)\]}]/.test(text);
  if (state.brackets.length && closes) return last(state.brackets).indent;
  if (state.tail === ':' || state.tail === '=>') return state.lineIndent + indentUnit;
  if (state.brackets.length) return Math.max(last(state.brackets).indent + indentUnit, state.lineIndent);
  var continued = /^(?:elif|else)\b/.test(text) ? /^(?:if|elif)$/ : /^(?:catch|finally)\b/.test(text) ? /^(?:try|catch)$/ : null;
  if (continued) {
    var head = last(state.heads.filter(each => each.indent <= present && continued.test(each.word)));
    return head ? head.indent : null;
  }
  if (/^(?:return|break|continue|raise)$/.test(state.head)) return Math.max(0, state.lineIndent - indentUnit);
  return state.lineIndent;
}
