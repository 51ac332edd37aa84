autocmd BufNewFile,BufRead *.scn setlocal filetype=scn
