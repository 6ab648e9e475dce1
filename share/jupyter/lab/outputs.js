// Shows plots and tables. JupyterLab puts an SVG into an <img>, where it can neither show values under the pointer nor
// follow the theme, so this plugin puts the SVG of a plot into the page itself.

const plotType = 'application/vnd.m31.plot+json';

// The rule for #555 applies to error bars, which would be hard to see on a dark page.
const styles = `
  .m31-plot svg { max-width: 100%; height: auto; fill: var(--jp-content-font-color2); }
  .m31-plot path[stroke="#555"] { stroke: var(--jp-content-font-color1); }
  .jp-RenderedHTMLCommon table.m31 :is(td, th) { white-space: nowrap; }
`;

export async function makePlugin({shared}) {
  const [{IRenderMimeRegistry}, {Widget}] = await Promise.all([shared('@jupyterlab/rendermime'), shared('@lumino/widgets')]);

  class PlotView extends Widget {
    async renderModel(model) {
      this.addClass('m31-plot');
      this.node.innerHTML = model.data['image/svg+xml'] ?? '';
    }
  }

  return {
    id: 'jupyterlab-m31:outputs',
    description: 'Shows the plots and tables of M31.',
    autoStart: true,
    requires: [IRenderMimeRegistry],
    activate(app, renderers) {
      document.head.append(Object.assign(document.createElement('style'), {textContent: styles}));
      // A renderer that is not `safe` is only used for trusted outputs. The rank puts it before HTML, which has 50.
      renderers.addFactory({safe: false, mimeTypes: [plotType], createRenderer: () => new PlotView()}, 40);
    }
  };
}
