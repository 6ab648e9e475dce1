# Generated from the option table by packaging/generate.py.
_m31sh() {
  local cur prev words cword split flags files names=
  _init_completion -s || return
  case "${words[*]:1:cword-1} " in
    'check '*)
      flags='--json --help' files=1 ;;
    'doc '*)
      flags='--help' files=0 ;;
    'fmt '*)
      flags='--check --help' files=1 ;;
    'lsp '*)
      flags='--help' files=0 ;;
    'sessions '*)
      case $prev in
        --connect) return ;;
        --end) return ;;
        --log) return ;;
      esac
      flags='--connect --end --log --jobs --help' files=0 ;;
    'store '*)
      case $prev in
        --store) return ;;
        --spread) return ;;
        --whole) return ;;
      esac
      ((cword == 2)) && names='check stats backup restore export'
      flags='--store --replace --no-files --anywhere --spread --whole --help' files=1 ;;
    'test '*)
      case $prev in
        --only) return ;;
        --timeout) return ;;
        --connect) return ;;
        --place) return ;;
      esac
      flags='--only --timeout --connect --place --help' files=1 ;;
    'top '*)
      case $prev in
        --connect) return ;;
        --attach) return ;;
      esac
      flags='--connect --attach --once --help' files=0 ;;
    *)
      case $prev in
        -c|-e|--code) return ;;
        --dump) mapfile -t COMPREPLY < <(compgen -W 'tokens ast types bytecode asm' -- "$cur"); return ;;
        --trace) return ;;
        --processors) return ;;
        --fibrils) return ;;
        --memory) return ;;
        --slurm-args) return ;;
        --store) return ;;
        --consistency) return ;;
        --spans) _filedir; return ;;
        --place) mapfile -t COMPREPLY < <(compgen -W 'auto agents away' -- "$cur"); return ;;
        --fetch) mapfile -t COMPREPLY < <(compgen -W 'shell agents' -- "$cur"); return ;;
      esac
      ((cword == 1)) && names='check doc fmt lsp sessions store test top'
      flags='-h --help -V --version -c -e --code -i --interactive --no-config --tsv --csv --json --m31 --dump --trace --processors --fibrils --memory --connect --slurm-args --store --consistency --spans --dry-tasks --attach --durable --place --fetch' files=1 ;;
  esac
  [[ $split == true ]] && return
  [[ $cur == -* ]] && names=$flags files=0
  mapfile -t COMPREPLY < <(compgen -W "$names" -- "$cur")
  ((files == 0)) || _filedir
}
complete -F _m31sh m31sh
