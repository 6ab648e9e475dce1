# Generated from the option table by packaging/generate.py.
complete -c m31sh -n 'not __fish_seen_subcommand_from check doc fmt lsp sessions store test' -s h -l help -d 'print this help message and exit'
complete -c m31sh -n 'not __fish_seen_subcommand_from check doc fmt lsp sessions store test' -s V -l version -d 'display program version information and exit'
complete -c m31sh -n 'not __fish_seen_subcommand_from check doc fmt lsp sessions store test' -s c -s e -l code -x -d 'run CODE'
complete -c m31sh -n 'not __fish_seen_subcommand_from check doc fmt lsp sessions store test' -s i -l interactive -d 'open the prompt after CODE or FILE'
complete -c m31sh -n 'not __fish_seen_subcommand_from check doc fmt lsp sessions store test' -l no-config -d 'do not run ~/.config/m31/config.m31 before the prompt'
complete -c m31sh -n 'not __fish_seen_subcommand_from check doc fmt lsp sessions store test' -l tsv -d 'print the value tab-separated, as in a pipe'
complete -c m31sh -n 'not __fish_seen_subcommand_from check doc fmt lsp sessions store test' -l csv -d 'print the value as CSV, the names of its columns first'
complete -c m31sh -n 'not __fish_seen_subcommand_from check doc fmt lsp sessions store test' -l json -d 'print the value as JSON'
complete -c m31sh -n 'not __fish_seen_subcommand_from check doc fmt lsp sessions store test' -l m31 -d 'print the value as the expression that makes it'
complete -c m31sh -n 'not __fish_seen_subcommand_from check doc fmt lsp sessions store test' -l dump -x -a 'tokens ast types bytecode asm' -d 'print a stage instead of running'
complete -c m31sh -n 'not __fish_seen_subcommand_from check doc fmt lsp sessions store test' -l trace -x -d 'trace to standard error: store,fibril,turns,nodes'
complete -c m31sh -n 'not __fish_seen_subcommand_from check doc fmt lsp sessions store test' -l processors -x -d 'worker threads (default: one per core)'
complete -c m31sh -n 'not __fish_seen_subcommand_from check doc fmt lsp sessions store test' -l fibrils -x -d 'how many fibrils may live (default 100000)'
complete -c m31sh -n 'not __fish_seen_subcommand_from check doc fmt lsp sessions store test' -l memory -x -d 'how much memory to take at most, as in 4GB (default: what the machine has left)'
complete -c m31sh -n 'not __fish_seen_subcommand_from check doc fmt lsp sessions store test' -l connect -d 'compute on agents, too: ssh:HOST,slurm:N,@FILE,MEMBER,.. or exec:NAME=COMMAND (default: this machine'"'"'s)'
complete -c m31sh -n 'not __fish_seen_subcommand_from check doc fmt lsp sessions store test' -l slurm-args -x -d 'options of srun for each agent of slurm:N, as in '"'"'-p gpu -c 8'"'"''
complete -c m31sh -n 'not __fish_seen_subcommand_from check doc fmt lsp sessions store test' -l attach -d 'run in a session at the first agent; one with a name goes on without this shell'
complete -c m31sh -n 'not __fish_seen_subcommand_from check doc fmt lsp sessions store test' -l place -x -a 'auto agents away' -d 'what runs on agents: auto (what gains), agents (all that is spawned), away (all)'
complete -c m31sh -n __fish_is_first_arg -a check -d 'what is wrong with programs, without running them'
complete -c m31sh -n '__fish_seen_subcommand_from check' -l json
complete -c m31sh -n '__fish_seen_subcommand_from check' -l help
complete -c m31sh -n __fish_is_first_arg -a doc -d 'what a word, type or module of the library is; no name: all there is'
complete -c m31sh -n '__fish_seen_subcommand_from doc' -f
complete -c m31sh -n '__fish_seen_subcommand_from doc' -l help
complete -c m31sh -n __fish_is_first_arg -a fmt -d 'programs in the house'"'"'s layout; --check: says which are not, and exits 1'
complete -c m31sh -n '__fish_seen_subcommand_from fmt' -l check
complete -c m31sh -n '__fish_seen_subcommand_from fmt' -l help
complete -c m31sh -n __fish_is_first_arg -a lsp -d 'the language server, for editors: speaks over standard input and output'
complete -c m31sh -n '__fish_seen_subcommand_from lsp' -f
complete -c m31sh -n '__fish_seen_subcommand_from lsp' -l help
complete -c m31sh -n __fish_is_first_arg -a sessions -d 'lists the sessions at agents, or ends one'
complete -c m31sh -n '__fish_seen_subcommand_from sessions' -f
complete -c m31sh -n '__fish_seen_subcommand_from sessions' -l connect -x
complete -c m31sh -n '__fish_seen_subcommand_from sessions' -l end -x
complete -c m31sh -n '__fish_seen_subcommand_from sessions' -l help
complete -c m31sh -n __fish_is_first_arg -a store -d 'looks after the store, also while it is in use'
complete -c m31sh -n '__fish_seen_subcommand_from store' -a 'check stats backup restore export'
complete -c m31sh -n '__fish_seen_subcommand_from store' -l store -x
complete -c m31sh -n '__fish_seen_subcommand_from store' -l replace
complete -c m31sh -n '__fish_seen_subcommand_from store' -l help
complete -c m31sh -n __fish_is_first_arg -a test -d 'runs `test "name": ..` blocks and the examples of doc comments'
complete -c m31sh -n '__fish_seen_subcommand_from test' -l help
