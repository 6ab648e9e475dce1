# Generated from the option table by packaging/generate.py.
complete -c m31-kernel -f
complete -c m31-kernel -s h -l help -d 'print this text'
complete -c m31-kernel -l version -d 'print the version'
complete -c m31-kernel -l install -d 'make the kernel `m31` known to Jupyter'
complete -c m31-kernel -l user -d 'for you alone (the default)'
complete -c m31-kernel -l prefix -rF -d 'below DIR'
complete -c m31-kernel -s f -rF -d 'serve the connection that FILE describes: Jupyter does this'
complete -c m31-kernel -l connect -x -d 'compute on these, too (default: $M31_CONSTELLATION)'
complete -c m31-kernel -l slurm-args -x -d 'options of srun for each agent of slurm:N'
complete -c m31-kernel -l attach -x -d 'run cells in that session at the first agent; installed as the kernel `m31-NAME`'
