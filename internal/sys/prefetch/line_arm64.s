#include "textflag.h"

// func line(address unsafe.Pointer)
TEXT ·line(SB), NOSPLIT, $0-8
	MOVD address+0(FP), R0
	PRFM (R0), PLDL1KEEP
	RET

// func lines(addresses *uintptr, count int)
TEXT ·lines(SB), NOSPLIT, $0-16
	MOVD addresses+0(FP), R1
	MOVD count+8(FP), R2

loop:
	MOVD.P 8(R1), R0
	PRFM (R0), PSTL1KEEP
	SUB  $1, R2
	CBNZ R2, loop
	RET
