# Generated from the option table by packaging/generate.py.
_m31d() {
  local cur prev words cword split flags files names=
  _init_completion -s || return
  case "${words[*]:1:cword-1} " in
    'store init '*)
      flags='-h --help' files=0 ;;
    'store status '*)
      flags='-h --help' files=0 ;;
    'store grant '*)
      flags='-h --help --read-only --undo' files=0 ;;
    'store recover '*)
      case $prev in
        --abandon) return ;;
      esac
      flags='-h --help --force --abandon' files=0 ;;
    'status '*)
      flags='-h --help --ready' files=0 ;;
    'invite '*)
      case $prev in
        --only) mapfile -t COMPREPLY < <(compgen -W 'run work' -- "$cur"); return ;;
        --seconds) return ;;
        --advertise) return ;;
      esac
      flags='-h --help --login --only --untrusted --seconds --advertise' files=0 ;;
    'join '*)
      case $prev in
        --name) return ;;
      esac
      flags='-h --help --name' files=0 ;;
    'drain '*)
      flags='-h --help --undo' files=0 ;;
    'leave '*)
      flags='-h --help --force' files=0 ;;
    'remove '*)
      flags='-h --help' files=0 ;;
    'log '*)
      flags='-h --help' files=0 ;;
    'key '*)
      flags='-h --help' files=0 ;;
    'admit '*)
      flags='-h --help --login' files=0 ;;
    'store '*)
      ((cword == 2)) && names='init status grant recover'
      flags='-h --help' files=0 ;;
    *)
      case $prev in
        --listen) return ;;
        --advertise) return ;;
        --join) return ;;
        --join-file) _filedir; return ;;
        --peers) return ;;
        --local) return ;;
        --name) return ;;
        --label) return ;;
        --cores) return ;;
        --memory) return ;;
        --data) _filedir -d; return ;;
        --disk) return ;;
        --scratch) return ;;
        --forget-after) return ;;
      esac
      ((cword == 1)) && names='status invite join drain leave remove log key admit store'
      flags='-h --help -V --version --listen --advertise --join --join-file --peers --allow-login --local --stdio --name --label --dedicated --no-dedicated --no-exchange-port --exchange-port --cores --memory --data --disk --scratch --forget-after' files=0 ;;
  esac
  [[ $split == true ]] && return
  [[ $cur == -* ]] && names=$flags files=0
  mapfile -t COMPREPLY < <(compgen -W "$names" -- "$cur")
  ((files == 0)) || _filedir
}
complete -F _m31d m31d
