# Generated from the option table by packaging/generate.py.
complete -c m31d -n 'not __fish_seen_subcommand_from status invite join drain leave remove log key admit' -f
complete -c m31d -n 'not __fish_seen_subcommand_from status invite join drain leave remove log key admit' -s h -l help -d 'print this help message and exit'
complete -c m31d -n 'not __fish_seen_subcommand_from status invite join drain leave remove log key admit' -s V -l version -d 'display program version information and exit'
complete -c m31d -n 'not __fish_seen_subcommand_from status invite join drain leave remove log key admit' -l listen -x -d 'where known keys connect (default 127.0.0.1:3131)'
complete -c m31d -n 'not __fish_seen_subcommand_from status invite join drain leave remove log key admit' -l advertise -x -d 'where other members reach this one, as behind a NAT'
complete -c m31d -n 'not __fish_seen_subcommand_from status invite join drain leave remove log key admit' -l join -x -d 'first become a member; -: read it from standard input'
complete -c m31d -n 'not __fish_seen_subcommand_from status invite join drain leave remove log key admit' -l allow-login -d 'from now on, members with the role login may act as you here'
complete -c m31d -n 'not __fish_seen_subcommand_from status invite join drain leave remove log key admit' -l local -x -d 'n agents that share this machine and open no port'
complete -c m31d -n 'not __fish_seen_subcommand_from status invite join drain leave remove log key admit' -l stdio -d 'serve one shell on standard input and output'
complete -c m31d -n 'not __fish_seen_subcommand_from status invite join drain leave remove log key admit' -l name -x -d 'what others call it (default: the host'"'"'s name)'
complete -c m31d -n 'not __fish_seen_subcommand_from status invite join drain leave remove log key admit' -l label -x -d 'for `on:`, as in gpu,ssd'
complete -c m31d -n 'not __fish_seen_subcommand_from status invite join drain leave remove log key admit' -l cores -x -d 'how many to offer (default: all)'
complete -c m31d -n 'not __fish_seen_subcommand_from status invite join drain leave remove log key admit' -l memory -x -d 'for a session, and for the turns of a shell, as in 8GB (default: half of the machine'"'"'s)'
complete -c m31d -n 'not __fish_seen_subcommand_from status invite join drain leave remove log key admit' -l forget-after -x -d 'drop the work of a shell that is silent for so long (default 30)'
complete -c m31d -n __fish_is_first_arg -a status -d 'list the members, and say what keeps any from answering'
complete -c m31d -n '__fish_seen_subcommand_from status' -f
complete -c m31d -n '__fish_seen_subcommand_from status' -s h -l help -d 'print this help message and exit'
complete -c m31d -n __fish_is_first_arg -a invite -d 'print an invitation for one more machine, and open the agent'"'"'s port'
complete -c m31d -n '__fish_seen_subcommand_from invite' -f
complete -c m31d -n '__fish_seen_subcommand_from invite' -s h -l help -d 'print this help message and exit'
complete -c m31d -n '__fish_seen_subcommand_from invite' -l login -d 'it may also use programs, files and sessions'
complete -c m31d -n '__fish_seen_subcommand_from invite' -l only -x -a 'run work' -d 'it may only use others (run), or only be used (work)'
complete -c m31d -n '__fish_seen_subcommand_from invite' -l seconds -x -d 'how long it holds (default 600)'
complete -c m31d -n '__fish_seen_subcommand_from invite' -l advertise -x -d 'where other members reach this one, as behind a NAT'
complete -c m31d -n __fish_is_first_arg -a join -d 'become a member without starting an agent'
complete -c m31d -n '__fish_seen_subcommand_from join' -f
complete -c m31d -n '__fish_seen_subcommand_from join' -s h -l help -d 'print this help message and exit'
complete -c m31d -n '__fish_seen_subcommand_from join' -l name -x -d 'what others call it (default: the host'"'"'s name)'
complete -c m31d -n __fish_is_first_arg -a drain -d 'give a member no more turns'
complete -c m31d -n '__fish_seen_subcommand_from drain' -f
complete -c m31d -n '__fish_seen_subcommand_from drain' -s h -l help -d 'print this help message and exit'
complete -c m31d -n '__fish_seen_subcommand_from drain' -l undo -d 'give it turns again'
complete -c m31d -n __fish_is_first_arg -a leave -d 'end this machine'"'"'s membership'
complete -c m31d -n '__fish_seen_subcommand_from leave' -f
complete -c m31d -n '__fish_seen_subcommand_from leave' -s h -l help -d 'print this help message and exit'
complete -c m31d -n __fish_is_first_arg -a remove -d 'refuse a member everywhere, or an admitted key here'
complete -c m31d -n '__fish_seen_subcommand_from remove' -f
complete -c m31d -n '__fish_seen_subcommand_from remove' -s h -l help -d 'print this help message and exit'
complete -c m31d -n __fish_is_first_arg -a log -d 'print the last 1000 lines of an agent'"'"'s log'
complete -c m31d -n '__fish_seen_subcommand_from log' -f
complete -c m31d -n '__fish_seen_subcommand_from log' -s h -l help -d 'print this help message and exit'
complete -c m31d -n __fish_is_first_arg -a key -d 'print this machine'"'"'s public key'
complete -c m31d -n '__fish_seen_subcommand_from key' -f
complete -c m31d -n '__fish_seen_subcommand_from key' -s h -l help -d 'print this help message and exit'
complete -c m31d -n __fish_is_first_arg -a admit -d 'let the machine with that key compute here, without being a member'
complete -c m31d -n '__fish_seen_subcommand_from admit' -f
complete -c m31d -n '__fish_seen_subcommand_from admit' -s h -l help -d 'print this help message and exit'
complete -c m31d -n '__fish_seen_subcommand_from admit' -l login -d 'it may also use programs, files and sessions'
