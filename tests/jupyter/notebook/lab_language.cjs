// What JupyterLab's own code makes of a kernel's language_info: the MIME type, and the pieces of CODE that get a colour.
//   node lab_language.cjs PACKAGES LANGUAGE_INFO CODE
const [packages, info, code] = process.argv.slice(2);
const lab = `${packages}/node_modules/@jupyterlab`;
const bundle = require(`${packages}/node_modules/esbuild`).buildSync({
  stdin: {
    resolveDir: packages,
    contents: `export * from '${lab}/codemirror/lib/language'; export * from '${lab}/codemirror/lib/mimetype';
               export {jupyterHighlightStyle} from '${lab}/codemirror/lib/theme'; export {highlightTree} from '@lezer/highlight';`,
  },
  // The rest of these two packages needs a browser.
  alias: {'@jupyterlab/codeeditor': `${lab}/codeeditor/lib/mimetype.js`, '@jupyterlab/translation': `${lab}/translation/lib/base.js`},
  bundle: true, write: false, platform: 'node', format: 'cjs',
});
const loaded = {};
new Function('module', 'require', bundle.outputFiles[0].text)(loaded, require);
const {EditorLanguageRegistry, CodeMirrorMimeTypeService, jupyterHighlightStyle, highlightTree} = loaded.exports;

const languages = new EditorLanguageRegistry();
for (const each of EditorLanguageRegistry.getDefaultLanguages()) languages.addLanguage(each);
const mime = new CodeMirrorMimeTypeService(languages).getMimeTypeByLanguage(JSON.parse(info));
languages.getLanguage(mime).then(language => {
  const coloured = [];
  highlightTree(language.support.language.parser.parse(code), jupyterHighlightStyle, (from, to) => coloured.push(code.slice(from, to)));
  console.log(JSON.stringify({mime, coloured}));
});
