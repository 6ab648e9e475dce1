# Generated from the option table by packaging/generate.py.
_m31-kernel() {
  local cur prev words cword split flags files names=
  _init_completion -s || return
  case "${words[*]:1:cword-1} " in
    *)
      case $prev in
        --prefix) _filedir -d; return ;;
        -f) _filedir; return ;;
        --connect) return ;;
        --slurm-args) return ;;
        --store) return ;;
        --attach) return ;;
      esac
      flags='-h --help --version --install --user --prefix -f --connect --slurm-args --store --attach --durable' files=0 ;;
  esac
  [[ $split == true ]] && return
  [[ $cur == -* ]] && names=$flags files=0
  mapfile -t COMPREPLY < <(compgen -W "$names" -- "$cur")
  ((files == 0)) || _filedir
}
complete -F _m31-kernel m31-kernel
