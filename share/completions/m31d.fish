# Generated from the option table by packaging/generate.py.
complete -c m31d -n 'not __fish_seen_subcommand_from status invite join drain leave remove log key admit store' -f
complete -c m31d -n 'not __fish_seen_subcommand_from status invite join drain leave remove log key admit store' -s h -l help -d 'print this help message and exit'
complete -c m31d -n 'not __fish_seen_subcommand_from status invite join drain leave remove log key admit store' -s V -l version -d 'display program version information and exit'
complete -c m31d -n 'not __fish_seen_subcommand_from status invite join drain leave remove log key admit store' -l listen -x -d 'address on which to accept connections from known keys (default: 127.0.0.1:3131)'
complete -c m31d -n 'not __fish_seen_subcommand_from status invite join drain leave remove log key admit store' -l advertise -x -d 'address at which other members reach this agent, for example through a NAT'
complete -c m31d -n 'not __fish_seen_subcommand_from status invite join drain leave remove log key admit store' -l join -x -d 'join a constellation before starting; - reads the invitation from standard input'
complete -c m31d -n 'not __fish_seen_subcommand_from status invite join drain leave remove log key admit store' -l join-file -rF -d 'become a member together with all machines that have the secret in this file'
complete -c m31d -n 'not __fish_seen_subcommand_from status invite join drain leave remove log key admit store' -l peers -x -d 'comma-separated host names of the first members for --join-file, each of which begins with that member'"'"'s name'
complete -c m31d -n 'not __fish_seen_subcommand_from status invite join drain leave remove log key admit store' -l allow-login -d 'let members with the login role act as your user on this machine; the setting is saved'
complete -c m31d -n 'not __fish_seen_subcommand_from status invite join drain leave remove log key admit store' -l local -x -d 'start N agents that share this machine and open no network port'
complete -c m31d -n 'not __fish_seen_subcommand_from status invite join drain leave remove log key admit store' -l stdio -d 'serve a single shell over standard input and output'
complete -c m31d -n 'not __fish_seen_subcommand_from status invite join drain leave remove log key admit store' -l name -x -d 'name of this machine in the constellation (default: the host name)'
complete -c m31d -n 'not __fish_seen_subcommand_from status invite join drain leave remove log key admit store' -l label -x -d 'comma-separated labels by which `on:` can select this agent, such as gpu,ssd'
complete -c m31d -n 'not __fish_seen_subcommand_from status invite join drain leave remove log key admit store' -l dedicated -d 'take only the fibrils that ask for this agent'"'"'s name or one of its labels; the setting is saved'
complete -c m31d -n 'not __fish_seen_subcommand_from status invite join drain leave remove log key admit store' -l no-dedicated -d 'take any fibril again'
complete -c m31d -n 'not __fish_seen_subcommand_from status invite join drain leave remove log key admit store' -l no-exchange-port -d 'without --listen, open no port during a large grouping, sort or join, and let the shell relay; the setting is saved'
complete -c m31d -n 'not __fish_seen_subcommand_from status invite join drain leave remove log key admit store' -l exchange-port -d 'allow such a port again'
complete -c m31d -n 'not __fish_seen_subcommand_from status invite join drain leave remove log key admit store' -l cores -x -d 'number of cores to offer (default and 0: all); the setting is saved'
complete -c m31d -n 'not __fish_seen_subcommand_from status invite join drain leave remove log key admit store' -l memory -x -d 'memory limit for each session and for the work of each shell, such as 8GB (default and 0: half of the machine'"'"'s memory); the setting is saved'
complete -c m31d -n 'not __fish_seen_subcommand_from status invite join drain leave remove log key admit store' -l data -rF -d 'directory for this agent'"'"'s copy of the shared store (default: $XDG_DATA_HOME/m31/shared/NAME); the setting is saved'
complete -c m31d -n 'not __fish_seen_subcommand_from status invite join drain leave remove log key admit store' -l disk -x -d 'most disk space that the shared store'"'"'s records and blocks may take here, such as 100GB; with 0 this agent keeps no copy; the setting is saved'
complete -c m31d -n 'not __fish_seen_subcommand_from status invite join drain leave remove log key admit store' -l scratch -x -d 'most disk space in $TMPDIR that one large grouping or sort may take here, such as 50GB (default and 0: half of the free space); the setting is saved'
complete -c m31d -n 'not __fish_seen_subcommand_from status invite join drain leave remove log key admit store' -l forget-after -x -d 'discard the work of a shell that has not responded for this long (default: 30); the setting is saved'
complete -c m31d -n __fish_is_first_arg -a status -d 'list the members, and explain why any of them cannot be reached'
complete -c m31d -n '__fish_seen_subcommand_from status' -f
complete -c m31d -n '__fish_seen_subcommand_from status' -s h -l help -d 'print this help message and exit'
complete -c m31d -n '__fish_seen_subcommand_from status' -l ready -d 'only check that this machine'"'"'s agent runs and that its replica has caught up'
complete -c m31d -n __fish_is_first_arg -a invite -d 'print a single-use invitation for another machine, and open the agent'"'"'s port'
complete -c m31d -n '__fish_seen_subcommand_from invite' -f
complete -c m31d -n '__fish_seen_subcommand_from invite' -s h -l help -d 'print this help message and exit'
complete -c m31d -n '__fish_seen_subcommand_from invite' -l login -d 'also allow the other machine to run programs, access files and open sessions'
complete -c m31d -n '__fish_seen_subcommand_from invite' -l only -x -a 'run work' -d 'grant only one role: run (submit work to others) or work (accept work from others)'
complete -c m31d -n '__fish_seen_subcommand_from invite' -l untrusted -d 'only give the other machine fibrils that do nothing but compute and use channels'
complete -c m31d -n '__fish_seen_subcommand_from invite' -l seconds -x -d 'number of seconds for which the invitation is valid (default and maximum: 600)'
complete -c m31d -n '__fish_seen_subcommand_from invite' -l advertise -x -d 'address at which other members reach this agent, for example through a NAT'
complete -c m31d -n __fish_is_first_arg -a join -d 'join a constellation without starting an agent'
complete -c m31d -n '__fish_seen_subcommand_from join' -f
complete -c m31d -n '__fish_seen_subcommand_from join' -s h -l help -d 'print this help message and exit'
complete -c m31d -n '__fish_seen_subcommand_from join' -l name -x -d 'name of this machine in the constellation (default: the host name)'
complete -c m31d -n __fish_is_first_arg -a drain -d 'stop sending new work to a member'
complete -c m31d -n '__fish_seen_subcommand_from drain' -f
complete -c m31d -n '__fish_seen_subcommand_from drain' -s h -l help -d 'print this help message and exit'
complete -c m31d -n '__fish_seen_subcommand_from drain' -l undo -d 'resume sending work to the member'
complete -c m31d -n __fish_is_first_arg -a leave -d 'remove this machine from its constellation'
complete -c m31d -n '__fish_seen_subcommand_from leave' -f
complete -c m31d -n '__fish_seen_subcommand_from leave' -s h -l help -d 'print this help message and exit'
complete -c m31d -n '__fish_seen_subcommand_from leave' -l force -d 'do not wait until its part of the shared store is elsewhere'
complete -c m31d -n __fish_is_first_arg -a remove -d 'remove a member from the constellation, or revoke a key that was admitted here'
complete -c m31d -n '__fish_seen_subcommand_from remove' -f
complete -c m31d -n '__fish_seen_subcommand_from remove' -s h -l help -d 'print this help message and exit'
complete -c m31d -n __fish_is_first_arg -a log -d 'print the last 1000 lines of an agent'"'"'s log'
complete -c m31d -n '__fish_seen_subcommand_from log' -f
complete -c m31d -n '__fish_seen_subcommand_from log' -s h -l help -d 'print this help message and exit'
complete -c m31d -n __fish_is_first_arg -a key -d 'print this machine'"'"'s public key'
complete -c m31d -n '__fish_seen_subcommand_from key' -f
complete -c m31d -n '__fish_seen_subcommand_from key' -s h -l help -d 'print this help message and exit'
complete -c m31d -n __fish_is_first_arg -a admit -d 'allow the machine with the given key to use this agent without becoming a member'
complete -c m31d -n '__fish_seen_subcommand_from admit' -f
complete -c m31d -n '__fish_seen_subcommand_from admit' -s h -l help -d 'print this help message and exit'
complete -c m31d -n '__fish_seen_subcommand_from admit' -l login -d 'also allow the other machine to run programs, access files and open sessions'
complete -c m31d -n __fish_is_first_arg -a store -d 'create, inspect and repair the shared store'
complete -c m31d -n '__fish_seen_subcommand_from store' -f
complete -c m31d -n '__fish_seen_subcommand_from store' -s h -l help -d 'print this help message and exit'
complete -c m31d -n '__fish_seen_subcommand_from store; and __fish_is_nth_token 2' -a init -d 'create the shared store of this constellation'
complete -c m31d -n '__fish_seen_subcommand_from store; and __fish_seen_subcommand_from init' -f
complete -c m31d -n '__fish_seen_subcommand_from store; and __fish_seen_subcommand_from init' -s h -l help -d 'print this help message and exit'
complete -c m31d -n '__fish_seen_subcommand_from store; and __fish_is_nth_token 2' -a status -d 'list the replicas, and explain what to do about each problem'
complete -c m31d -n '__fish_seen_subcommand_from store; and __fish_seen_subcommand_from status' -f
complete -c m31d -n '__fish_seen_subcommand_from store; and __fish_seen_subcommand_from status' -s h -l help -d 'print this help message and exit'
complete -c m31d -n '__fish_seen_subcommand_from store; and __fish_is_nth_token 2' -a grant -d 'let an admitted key, or a member that lacks a role, use the store'
complete -c m31d -n '__fish_seen_subcommand_from store; and __fish_seen_subcommand_from grant' -f
complete -c m31d -n '__fish_seen_subcommand_from store; and __fish_seen_subcommand_from grant' -s h -l help -d 'print this help message and exit'
complete -c m31d -n '__fish_seen_subcommand_from store; and __fish_seen_subcommand_from grant' -l read-only -d 'only let it read'
complete -c m31d -n '__fish_seen_subcommand_from store; and __fish_seen_subcommand_from grant' -l undo -d 'take its rights away'
complete -c m31d -n '__fish_seen_subcommand_from store; and __fish_is_nth_token 2' -a recover -d 'go on with the most advanced replica after the quorum was lost for good'
complete -c m31d -n '__fish_seen_subcommand_from store; and __fish_seen_subcommand_from recover' -f
complete -c m31d -n '__fish_seen_subcommand_from store; and __fish_seen_subcommand_from recover' -s h -l help -d 'print this help message and exit'
complete -c m31d -n '__fish_seen_subcommand_from store; and __fish_seen_subcommand_from recover' -l force -d 'do it, instead of only showing what would be kept'
complete -c m31d -n '__fish_seen_subcommand_from store; and __fish_seen_subcommand_from recover' -l abandon -x -d 'only empty those shards of this space that have no copy left'
