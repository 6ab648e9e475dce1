// How Jupyter Notebook 6 colours and indents cells of M31: mode.js as a mode for CodeMirror 5, loaded with the kernel.
define(['module', 'base/js/namespace', 'codemirror/lib/codemirror'], function (module, Jupyter, CodeMirror) {
  'use strict';

  // The notebook looks for the mode only once, so it has to be defined before mode.js has arrived.
  var mode = null;
  CodeMirror.defineMode('m31', function () {
    if (!mode) return {token: function (stream) { stream.skipToEnd(); }};
    return Object.assign({}, mode.tokenizer, {
      indent: function (state, textAfter, line) {
        var column = mode.indentation(state, textAfter, line.search(/\S|$/));
        return column === null ? CodeMirror.Pass : column;
      },
      electricInput: mode.reindentOn,
      lineComment: '#',
      closeBrackets: {pairs: "()[]{}''\"\"", triples: "'\""},
      fold: 'indent'
    });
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
      cell.code_mirror.setOption('indentUnit', mode.indentUnit);
      cell.code_mirror.setOption('tabSize', mode.indentUnit);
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

  // The notebook runs MathJax over all outputs of a cell, which would remove a label such as "$5 to $10" from a plot.
  function keepFormulasOutOfSvg(appenders) {
    var append = appenders['image/svg+xml'];
    appenders['image/svg+xml'] = function () { return append.apply(this, arguments).addClass('tex2jax_ignore'); };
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
        import(new URL('mode.js', new URL(module.uri, document.baseURI))).then(function (loaded) {
          mode = loaded;
          Object.assign(codecell.CodeCell.options_default.cm_config, {indentUnit: mode.indentUnit, tabSize: mode.indentUnit});
          renew();
        });
        preferSvg(outputarea.OutputArea.display_order);
        keepFormulasOutOfSvg(outputarea.OutputArea.append_map);
        completeWhileBusy(completer);
        drawControls(outputarea.OutputArea);
      });
    }
  };
});
