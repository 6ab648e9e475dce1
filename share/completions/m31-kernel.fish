# Generated from the option table by packaging/generate.py.
complete -c m31-kernel -f
complete -c m31-kernel -s h -l help -d 'print this help message and exit'
complete -c m31-kernel -l version -d 'print the version and exit'
complete -c m31-kernel -l install -d 'register the kernel `m31` and its JupyterLab extension with Jupyter'
complete -c m31-kernel -l user -d 'install for the current user only (the default)'
complete -c m31-kernel -l prefix -rF -d 'install into DIR/share/jupyter'
complete -c m31-kernel -s f -rF -d 'run the kernel with the connection file FILE; Jupyter passes this option'
complete -c m31-kernel -l connect -x -d 'also run work on these agents (default: $M31_CONSTELLATION)'
complete -c m31-kernel -l slurm-args -x -d 'extra srun options for each agent started by slurm:N'
complete -c m31-kernel -l store -x -d 'the store that `fs` uses: local (the default), shared, or a directory'
complete -c m31-kernel -l attach -x -d 'run cells in the session NAME on the first agent; the kernel is installed as `m31-NAME`'
complete -c m31-kernel -l durable -d 'save that session in its store if it is new, so that it survives a crash or a reboot'
