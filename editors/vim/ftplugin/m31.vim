if exists("b:did_ftplugin")
  finish
endif
let b:did_ftplugin = 1

" `m31sh fmt` indents by two spaces.
setlocal autoindent expandtab shiftwidth=2 softtabstop=2
setlocal comments=b:##,b:# commentstring=#\ %s suffixesadd=.m31
" A line break can end a statement, so only comments are wrapped.
setlocal formatoptions-=t formatoptions+=cq

let b:undo_ftplugin = "setlocal autoindent< expandtab< shiftwidth< softtabstop< comments< commentstring< suffixesadd< formatoptions<"
