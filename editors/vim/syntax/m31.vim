" packaging/grammars.py generates this file. Run ./m31 generate.
if exists("b:current_syntax")
  finish
endif

syntax iskeyword @,48-57,_,192-255
" The same quotes open and close a multi-line string.
syntax sync fromstart

syntax match m31Operator /\v\.\.\.|\.\.\=|\+\%\=|\-\%\=|\*\%\=|\*\*\=|\/\/\=|\.\.|\?\.|\?\?|\=\>|\=\=|\+\=|\-\=|\*\=|\/\=|\%\=|\+\%|\-\%|\*\%|\-\>|\*\*|\/\/|\<\=|\>\=|\!\=|\?|\=|\+|\-|\*|\/|\%|\||\<|\>/
syntax match m31Name /\v\k+/
syntax match m31Function /\v<\k+\ze\(|%(<fn )@3<=\k+/
syntax match m31Type /\v_?\u\k*/
syntax match m31Keyword /\v%(\.@1<!\.)@1<!%(after|assert|test|uses|var)\k@!\ze +%(%(and|catch|else|for|if|in|not in|or)>)@!%(\k|["'([{])/
syntax match m31Keyword /\v%(\.@1<!\.)@1<!%(continue|finally|import|return|select|break|catch|match|raise|spawn|while|elif|else|move|type|and|for|not|try|fn|if|in|or)\k@!/
syntax match m31Constant /\v%(\.@1<!\.)@1<!%(False|None|True)\k@!/
syntax match m31Number /\v0[xX][0-9a-fA-F_]+|0[bB][01_]+|0[oO][0-7_]+|[0-9]+%(_[0-9]+)*%(\.[0-9]+%(_[0-9]+)*)?%([eE][+-]?[0-9]+%(_[0-9]+)*)?%(kib|mib|gib|tib|kb|mb|gb|tb|%(min|ns|us|ms|s|h|d)%( *[0-9]+%(\.[0-9]+)?%(min|ns|us|ms|s|h|d))*)?/
syntax match m31Comment /\v#.*/
syntax match m31DocComment /\v^\s*##.*/

syntax region m31String start=/b'/ end=/'/ end=/$/ skip=/\\\\\|\\$/ contains=m31BytesEscape,m31InvalidEscape
syntax region m31String start=/b"/ end=/"/ end=/$/ skip=/\\\\\|\\$/ contains=m31BytesEscape,m31InvalidEscape
syntax region m31String start=/b'''/ end=/'''/ skip=/\\\\\|\\$/ contains=m31BytesEscape,m31InvalidEscape
syntax region m31String start=/b"""/ end=/"""/ skip=/\\\\\|\\$/ contains=m31BytesEscape,m31InvalidEscape
syntax region m31String start=/r'/ end=/'/ end=/$/
syntax region m31String start=/r"/ end=/"/ end=/$/
syntax region m31String start=/r'''/ end=/'''/
syntax region m31String start=/r"""/ end=/"""/
syntax region m31String start=/'/ end=/'/ end=/$/ skip=/\\\\\|\\$/ contains=m31LineInterpolation,m31Escape,m31InvalidEscape
syntax region m31String start=/"/ end=/"/ end=/$/ skip=/\\\\\|\\$/ contains=m31LineInterpolation,m31Escape,m31InvalidEscape
syntax region m31String start=/'''/ end=/'''/ skip=/\\\\\|\\$/ contains=m31Interpolation,m31Escape,m31InvalidEscape
syntax region m31String start=/"""/ end=/"""/ skip=/\\\\\|\\$/ contains=m31Interpolation,m31Escape,m31InvalidEscape

syntax match m31InvalidEscape /\v\\./ contained
syntax match m31Escape /\v\\%([ntr0e\\"']|x[0-9a-fA-F]{2}|u\{[0-9a-fA-F]{1,6}\})/ contained
syntax match m31BytesEscape /\v\\%([ntr0e\\"']|x[0-9a-fA-F]{2})/ contained
syntax region m31Interpolation matchgroup=m31InterpolationDelimiter start=/\\(/ end=/)/ contained contains=@m31Code
syntax region m31LineInterpolation matchgroup=m31InterpolationDelimiter start=/\\(/ end=/)/ excludenl end=/$/ contained contains=@m31Code
syntax region m31Brackets matchgroup=m31Bracket start=/\V(/ end=/\V)/ contained contains=@m31Code
syntax region m31Brackets matchgroup=m31Bracket start=/\V[/ end=/\V]/ contained contains=@m31Code
syntax region m31Brackets matchgroup=m31Bracket start=/\V{/ end=/\V}/ contained contains=@m31Code
syntax cluster m31Code contains=m31Brackets,m31Comment,m31Constant,m31DocComment,m31Function,m31Keyword,m31Name,m31Number,m31Operator,m31String,m31Type

highlight default link m31Operator Operator
highlight default link m31Function Function
highlight default link m31Type Type
highlight default link m31Keyword Keyword
highlight default link m31Constant Constant
highlight default link m31Number Number
highlight default link m31String String
highlight default link m31Comment Comment
highlight default link m31DocComment SpecialComment
highlight default link m31Escape SpecialChar
highlight default link m31BytesEscape SpecialChar
highlight default link m31InvalidEscape Error
highlight default link m31InterpolationDelimiter Special

let b:current_syntax = "m31"
