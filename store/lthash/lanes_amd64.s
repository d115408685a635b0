#include "textflag.h"

// Both functions use only SSE2, which every amd64 processor has.

#define EIGHT_LANES(OP, offset) \
	MOVOU offset(DI), X0; \
	MOVOU offset(SI), X1; \
	OP    X1, X0;         \
	MOVOU X0, offset(DI)

// func addElement(l *Lanes, element *[Size]byte)
TEXT ·addElement(SB), NOSPLIT, $0-16
	MOVQ l+0(FP), DI
	MOVQ element+8(FP), SI
	MOVQ $(2048/32), CX

loop:
	EIGHT_LANES(PADDW, 0)
	EIGHT_LANES(PADDW, 16)
	ADDQ $32, DI
	ADDQ $32, SI
	DECQ CX
	JNZ  loop
	RET

// func subtractElement(l *Lanes, element *[Size]byte)
TEXT ·subtractElement(SB), NOSPLIT, $0-16
	MOVQ l+0(FP), DI
	MOVQ element+8(FP), SI
	MOVQ $(2048/32), CX

loop:
	EIGHT_LANES(PSUBW, 0)
	EIGHT_LANES(PSUBW, 16)
	ADDQ $32, DI
	ADDQ $32, SI
	DECQ CX
	JNZ  loop
	RET
