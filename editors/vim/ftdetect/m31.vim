autocmd BufNewFile,BufRead *.m31 setlocal filetype=m31
" `setfiletype` would have no effect if the editor has already guessed a type from the comments.
autocmd BufRead * if getline(1) =~# '^#!.*\<m31sh\>' && &filetype !=# 'm31' | setlocal filetype=m31 | endif
