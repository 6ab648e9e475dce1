// Keeps `live` and `view(x, at: ..)` working after the page is reloaded. JupyterLab only shows the output of requests that
// the present page has sent. This plugin finds the cell of an earlier request by the display ids that the kernel puts
// into the metadata of outputs (jupyter/publisher.cc). Such an id is the id of the request, a space and a name.

const appendedTypes = ['stream', 'display_data', 'error'];

function displayId(output) {
  return output.metadata?.m31?.display_id;
}

function deliver(message, outputs) {
  const {content, header: {msg_type: type}, parent_header: {msg_id: request}} = message;
  const ids = Array.from({length: outputs.length}, (_, i) => displayId(outputs.get(i)));
  if (type === 'update_display_data') {
    const index = ids.findIndex(id => id && id === displayId(content));
    if (index >= 0) outputs.set(index, {output_type: 'display_data', data: content.data, metadata: content.metadata});
  } else if (ids.some(id => id?.startsWith(request + ' '))) {
    const {transient, ...output} = content;
    outputs.add({...output, output_type: type});
  }
}

function follow(panel) {
  panel.sessionContext.iopubMessage.connect((context, message) => {
    const type = message.header.msg_type;
    if (type !== 'update_display_data' && !appendedTypes.includes(type)) return;
    if (message.parent_header.session === context.session?.kernel?.clientId) return;
    for (const cell of panel.model?.cells ?? [])
      if (cell.type === 'code') deliver(message, cell.outputs);
  });
}

export function makePlugin() {
  return {
    id: 'jupyterlab-m31:reload',
    description: 'Updates the live outputs of M31 after a reload.',
    autoStart: true,
    activate(app) {
      app.docRegistry.addWidgetExtension('Notebook', {createNew: follow});
    }
  };
}
