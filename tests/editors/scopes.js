// usage: node scopes.js EXTENSION FILE..
// Prints the innermost TextMate scope of each character as JSON, for each line of each file.
'use strict';
const fs = require('fs');
const path = require('path');
const oniguruma = require('vscode-oniguruma');
const textmate = require('vscode-textmate');

function scopesOf(grammar, file) {
  let state = textmate.INITIAL;
  return fs.readFileSync(file, 'utf8').replace(/\r?\n$/, '').split(/\r?\n/).map((line) => {
    const { tokens, ruleStack } = grammar.tokenizeLine(line, state);
    state = ruleStack;
    return tokens.flatMap((token) => Array.from(line.slice(token.startIndex, token.endIndex), () => token.scopes.at(-1)));
  });
}

async function main(extension, ...files) {
  await oniguruma.loadWASM(fs.readFileSync(require.resolve('vscode-oniguruma/release/onig.wasm')));
  const [declared] = require(path.resolve(extension, 'package.json')).contributes.grammars;
  const registry = new textmate.Registry({
    onigLib: Promise.resolve(oniguruma),
    loadGrammar: async () => require(path.resolve(extension, declared.path)),
  });
  const grammar = await registry.loadGrammar(declared.scopeName);
  console.log(JSON.stringify(files.map((file) => scopesOf(grammar, file))));
}

main(...process.argv.slice(2));
