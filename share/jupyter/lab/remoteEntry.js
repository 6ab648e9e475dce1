// The entry point of the extension for JupyterLab 4 and Notebook 7. They load a prebuilt extension as a container of
// webpack's module federation: `init` receives the packages that the application shares, and `get` returns a module.
// The container is written by hand, so that M31 can be built without Node.js. jupyter/kernelspec.cc writes package.json.
(function () {
  'use strict';

  const address = new URL(document.currentScript.src);
  let sharedPackages = null;

  // Every package that this extension uses is a singleton, of which the application has loaded one version.
  async function shared(name) {
    const versions = Object.values(sharedPackages[name] ?? {});
    if (!versions.length) throw new Error(`the M31 extension requires JupyterLab 4 or Notebook 7, which provide ${name}`);
    const factory = await (versions.find(each => each.loaded) ?? versions[0]).get();
    return factory();
  }

  // The query identifies the version of the files, which keeps a browser from using cached ones of another version.
  function own(file) {
    return import(new URL(file + address.search, address));
  }

  window._JUPYTERLAB ??= {};
  window._JUPYTERLAB['jupyterlab-m31'] = {
    init(scope) {
      sharedPackages = scope;
    },
    async get() {
      const files = await Promise.all(['editor.js', 'outputs.js', 'reload.js'].map(own));
      const plugins = await Promise.all(files.map(file => file.makePlugin({shared, own})));
      return () => ({__esModule: true, default: plugins});
    }
  };
})();
