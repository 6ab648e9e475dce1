'use strict';
const vscode = require('vscode');
const { LanguageClient } = require('vscode-languageclient/node');

let client;

exports.activate = async (context) => {
  const command = vscode.workspace.getConfiguration('m31').get('path');
  // An imported file can change while it is not open, for example when you switch branches.
  const watcher = vscode.workspace.createFileSystemWatcher('**/*.m31');
  context.subscriptions.push(watcher);
  client = new LanguageClient('m31', 'M31', { command, args: ['lsp'] }, {
    documentSelector: ['file', 'untitled'].map((scheme) => ({ scheme, language: 'm31' })),
    synchronize: { fileEvents: watcher },
  });
  try {
    await client.start();
  } catch {
    // The client has already written the cause to its output channel.
    vscode.window.showErrorMessage(`"${command} lsp" could not be started. Set "m31.path" to the path of m31sh, and reload the window.`);
  }
};

exports.deactivate = () => (client?.isRunning() ? client.stop() : undefined);
