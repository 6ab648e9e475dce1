# Generated from the option table by packaging/generate.py.
complete -c m31sh -n 'not __fish_seen_subcommand_from check doc fmt lsp sessions store test top' -s h -l help -d 'print this help message and exit'
complete -c m31sh -n 'not __fish_seen_subcommand_from check doc fmt lsp sessions store test top' -s V -l version -d 'display program version information and exit'
complete -c m31sh -n 'not __fish_seen_subcommand_from check doc fmt lsp sessions store test top' -s c -s e -l code -x -d 'run CODE instead of a script file'
complete -c m31sh -n 'not __fish_seen_subcommand_from check doc fmt lsp sessions store test top' -s i -l interactive -d 'open the prompt after running CODE or the script'
complete -c m31sh -n 'not __fish_seen_subcommand_from check doc fmt lsp sessions store test top' -l no-config -d 'do not run ~/.config/m31/config.m31 before the first prompt'
complete -c m31sh -n 'not __fish_seen_subcommand_from check doc fmt lsp sessions store test top' -l tsv -d 'print the result as tab-separated values (the default in a pipe)'
complete -c m31sh -n 'not __fish_seen_subcommand_from check doc fmt lsp sessions store test top' -l csv -d 'print the result as CSV, with a header row if the rows are records'
complete -c m31sh -n 'not __fish_seen_subcommand_from check doc fmt lsp sessions store test top' -l json -d 'print the result as JSON'
complete -c m31sh -n 'not __fish_seen_subcommand_from check doc fmt lsp sessions store test top' -l m31 -d 'print the result as an M31 expression'
complete -c m31sh -n 'not __fish_seen_subcommand_from check doc fmt lsp sessions store test top' -l dump -x -a 'tokens ast types bytecode asm' -d 'print the output of a compiler stage instead of running the program'
complete -c m31sh -n 'not __fish_seen_subcommand_from check doc fmt lsp sessions store test top' -l trace -x -d 'log events to standard error; LIST is any of store,fibril,turns,nodes'
complete -c m31sh -n 'not __fish_seen_subcommand_from check doc fmt lsp sessions store test top' -l processors -x -d 'number of worker threads (default: one per core)'
complete -c m31sh -n 'not __fish_seen_subcommand_from check doc fmt lsp sessions store test top' -l fibrils -x -d 'maximum number of fibrils that can exist at once (default: by free memory)'
complete -c m31sh -n 'not __fish_seen_subcommand_from check doc fmt lsp sessions store test top' -l memory -x -d 'memory limit, such as 4GB (default: the memory available on the machine)'
complete -c m31sh -n 'not __fish_seen_subcommand_from check doc fmt lsp sessions store test top' -l connect -d 'also run work on agents: a comma-separated list of ssh:HOST, slurm:N, k8s:N, @FILE, MEMBER or exec:NAME=COMMAND (without a list: the agents on this machine)'
complete -c m31sh -n 'not __fish_seen_subcommand_from check doc fmt lsp sessions store test top' -l slurm-args -x -d 'extra srun options for each agent started by slurm:N, such as '"'"'-p gpu -c 8'"'"''
complete -c m31sh -n 'not __fish_seen_subcommand_from check doc fmt lsp sessions store test top' -l store -x -d 'the store that `fs` uses: local (this machine'"'"'s; the default), shared (the constellation'"'"'s), or a directory'
complete -c m31sh -n 'not __fish_seen_subcommand_from check doc fmt lsp sessions store test top' -l consistency -x -d 'how the shared store is read: linearizable (the default), or local (any replica answers, perhaps with old data)'
complete -c m31sh -n 'not __fish_seen_subcommand_from check doc fmt lsp sessions store test top' -l spans -rF -d 'record where the time goes, and write it to a file at the end: FILE.json for Perfetto, or FILE.jsonl as OTLP'
complete -c m31sh -n 'not __fish_seen_subcommand_from check doc fmt lsp sessions store test top' -l dry-tasks -d 'a dry run of `sh.task`: list what is out of date and why, and run no task; the rest of the program still runs'
complete -c m31sh -n 'not __fish_seen_subcommand_from check doc fmt lsp sessions store test top' -l attach -d 'run in a session on the first agent; a named session keeps running after this shell exits'
complete -c m31sh -n 'not __fish_seen_subcommand_from check doc fmt lsp sessions store test top' -l durable -d 'save a new named session in its store, so that it survives a crash, a reboot, or with --store shared the loss of its machine'
complete -c m31sh -n 'not __fish_seen_subcommand_from check doc fmt lsp sessions store test top' -l place -x -a 'auto agents away' -d 'what to run on agents: auto (work that benefits; the default), agents (all spawned fibrils), away (the main program too)'
complete -c m31sh -n 'not __fish_seen_subcommand_from check doc fmt lsp sessions store test top' -l fetch -x -a 'shell agents' -d 'who makes the GET requests of a fibril on an agent: shell (the default), or agents (its own node)'
complete -c m31sh -n __fish_is_first_arg -a check -d 'report errors and warnings in programs without running them'
complete -c m31sh -n '__fish_seen_subcommand_from check' -l json
complete -c m31sh -n '__fish_seen_subcommand_from check' -l help
complete -c m31sh -n __fish_is_first_arg -a doc -d 'show help for a library function, type or module; without NAME, list them all'
complete -c m31sh -n '__fish_seen_subcommand_from doc' -f
complete -c m31sh -n '__fish_seen_subcommand_from doc' -l help
complete -c m31sh -n __fish_is_first_arg -a fmt -d 'format programs in place; with --check, list unformatted files and exit with status 1'
complete -c m31sh -n '__fish_seen_subcommand_from fmt' -l check
complete -c m31sh -n '__fish_seen_subcommand_from fmt' -l help
complete -c m31sh -n __fish_is_first_arg -a lsp -d 'run the language server for editors over standard input and output'
complete -c m31sh -n '__fish_seen_subcommand_from lsp' -f
complete -c m31sh -n '__fish_seen_subcommand_from lsp' -l help
complete -c m31sh -n __fish_is_first_arg -a sessions -d 'list the sessions on agents, end one, or show its log'
complete -c m31sh -n '__fish_seen_subcommand_from sessions' -f
complete -c m31sh -n '__fish_seen_subcommand_from sessions' -l connect -x
complete -c m31sh -n '__fish_seen_subcommand_from sessions' -l end -x
complete -c m31sh -n '__fish_seen_subcommand_from sessions' -l log -x
complete -c m31sh -n '__fish_seen_subcommand_from sessions' -l jobs
complete -c m31sh -n '__fish_seen_subcommand_from sessions' -l help
complete -c m31sh -n __fish_is_first_arg -a store -d 'check, inspect, back up, restore, export or upgrade the store, even while it is in use'
complete -c m31sh -n '__fish_seen_subcommand_from store' -a 'check stats backup restore export'
complete -c m31sh -n '__fish_seen_subcommand_from store' -l store -x
complete -c m31sh -n '__fish_seen_subcommand_from store' -l replace
complete -c m31sh -n '__fish_seen_subcommand_from store' -l no-files
complete -c m31sh -n '__fish_seen_subcommand_from store' -l anywhere
complete -c m31sh -n '__fish_seen_subcommand_from store' -l spread -x
complete -c m31sh -n '__fish_seen_subcommand_from store' -l whole -x
complete -c m31sh -n '__fish_seen_subcommand_from store' -l help
complete -c m31sh -n __fish_is_first_arg -a test -d 'run the `test "name": ..` blocks and the examples in doc comments, of files or below folders'
complete -c m31sh -n '__fish_seen_subcommand_from test' -l only -x
complete -c m31sh -n '__fish_seen_subcommand_from test' -l timeout -x
complete -c m31sh -n '__fish_seen_subcommand_from test' -l connect -x
complete -c m31sh -n '__fish_seen_subcommand_from test' -l place -x
complete -c m31sh -n '__fish_seen_subcommand_from test' -l help
complete -c m31sh -n __fish_is_first_arg -a top -d 'watch a running script, notebook or session, or the machines of the agents'
complete -c m31sh -n '__fish_seen_subcommand_from top' -f
complete -c m31sh -n '__fish_seen_subcommand_from top' -l connect -x
complete -c m31sh -n '__fish_seen_subcommand_from top' -l attach -x
complete -c m31sh -n '__fish_seen_subcommand_from top' -l once
complete -c m31sh -n '__fish_seen_subcommand_from top' -l help
