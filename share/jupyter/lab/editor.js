// Registers M31 as a language of CodeMirror 6, for cells, for .m31 files and for code blocks in Markdown.

export async function makePlugin({shared, own}) {
  const [{IEditorLanguageRegistry}, {LanguageSupport, StreamLanguage, indentUnit}, {Prec}, {tags}, mode] = await Promise.all([
    shared('@jupyterlab/codemirror'), shared('@codemirror/language'), shared('@codemirror/state'), shared('@lezer/highlight'),
    own('mode.js')
  ]);

  function indent(state, textAfter, context) {
    const lineBreak = context.simulatedBreak;
    const line = context.state.doc.lineAt(lineBreak ?? context.pos ?? context.state.selection.main.head);
    // Enter on a blank line keeps its indentation, because the user may have left a block there.
    if (lineBreak !== null && line.text.trim() === '') return null;
    return mode.indentation(state, textAfter, context.lineIndent(line.from, -1));
  }

  const language = StreamLanguage.define({
    ...mode.tokenizer,
    name: 'm31',
    indent,
    // JupyterLab has no colour for type names, so they get that of built-in names, like `int` in Python.
    tokenTable: {'variable-3': tags.standard(tags.variableName)},
    languageData: {
      commentTokens: {line: '#'},
      indentOnInput: mode.reindentOn,
      closeBrackets: {brackets: ['(', '[', '{', "'", '"', "'''", '"""'], stringPrefixes: ['r', 'b']}
    }
  });
  // As a part of the language, the unit overrides the user's setting only in editors that contain M31.
  const support = new LanguageSupport(language, Prec.highest(indentUnit.of(' '.repeat(mode.indentUnit))));

  return {
    id: 'jupyterlab-m31:editor',
    description: 'Highlights and indents M31.',
    autoStart: true,
    requires: [IEditorLanguageRegistry],
    activate(app, languages) {
      languages.addLanguage({name: 'M31', displayName: 'M31', mime: 'text/x-m31', extensions: ['m31'], support});
    }
  };
}
