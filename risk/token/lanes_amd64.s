#include "textflag.h"

// The compression function of SHA-256 (FIPS 180-4, 6.2.2) for eight blocks. It uses the 256-bit forms of AVX-512,
// because the 512-bit forms lower the clock rate of some processors. No branch or address depends on the data.
//
// Y0 to Y7 are the working variables, Y16 to Y31 are sixteen words of the schedule, and Y8 to Y10 are temporary.

// Truth tables for VPTERNLOGD.
#define PARITY $0x96
#define CHOICE $0xca
#define MAJORITY $0xe8

// ADD_SIGMA adds one of the four sigma functions of x to sum. LAST is a rotation or a shift.
#define ADD_SIGMA(x, first, second, LAST, third, sum) \
	VPRORD first, x, Y8; \
	VPRORD second, x, Y9; \
	LAST third, x, Y10; \
	VPTERNLOGD PARITY, Y10, Y9, Y8; \
	VPADDD Y8, sum, sum

#define ADD_LOGIC(table, x, y, z, sum) \
	VMOVDQA x, Y8; \
	VPTERNLOGD table, z, y, Y8; \
	VPADDD Y8, sum, sum

// ROUND leaves the new e in d, and the new a in h.
#define ROUND(a, b, c, d, e, f, g, h, word, offset) \
	VPBROADCASTD offset(AX), Y8; \
	VPADDD word, h, h; \
	VPADDD Y8, h, h; \
	ADD_LOGIC(CHOICE, e, f, g, h); \
	ADD_SIGMA(e, $6, $11, VPRORD, $25, h); \
	VPADDD h, d, d; \
	ADD_LOGIC(MAJORITY, a, b, c, h); \
	ADD_SIGMA(a, $2, $13, VPRORD, $22, h)

// SCHEDULE replaces word t-16 by word t.
#define SCHEDULE(back16, back15, back7, back2) \
	ADD_SIGMA(back15, $7, $18, VPSRLD, $3, back16); \
	VPADDD back7, back16, back16; \
	ADD_SIGMA(back2, $17, $19, VPSRLD, $10, back16)

#define STORE_RESULT(index, variable) \
	VPBROADCASTD (index*4)(SI), Y8; \
	VPADDD Y8, variable, variable; \
	VMOVDQU variable, (index*32)(DI)

// func compressAVX512(from *hashState, words *laneWords, constants *[64]uint32)
TEXT ·compressAVX512(SB), NOSPLIT, $0-24
	MOVQ from+0(FP), SI
	MOVQ words+8(FP), DI
	MOVQ constants+16(FP), AX
	MOVQ $(64/16), CX

	VPBROADCASTD 0(SI), Y0
	VPBROADCASTD 4(SI), Y1
	VPBROADCASTD 8(SI), Y2
	VPBROADCASTD 12(SI), Y3
	VPBROADCASTD 16(SI), Y4
	VPBROADCASTD 20(SI), Y5
	VPBROADCASTD 24(SI), Y6
	VPBROADCASTD 28(SI), Y7

	VMOVDQU32 0(DI), Y16
	VMOVDQU32 32(DI), Y17
	VMOVDQU32 64(DI), Y18
	VMOVDQU32 96(DI), Y19
	VMOVDQU32 128(DI), Y20
	VMOVDQU32 160(DI), Y21
	VMOVDQU32 192(DI), Y22
	VMOVDQU32 224(DI), Y23
	VMOVDQU32 256(DI), Y24
	VMOVDQU32 288(DI), Y25
	VMOVDQU32 320(DI), Y26
	VMOVDQU32 352(DI), Y27
	VMOVDQU32 384(DI), Y28
	VMOVDQU32 416(DI), Y29
	VMOVDQU32 448(DI), Y30
	VMOVDQU32 480(DI), Y31

loop:
	ROUND(Y0, Y1, Y2, Y3, Y4, Y5, Y6, Y7, Y16, 0)
	ROUND(Y7, Y0, Y1, Y2, Y3, Y4, Y5, Y6, Y17, 4)
	ROUND(Y6, Y7, Y0, Y1, Y2, Y3, Y4, Y5, Y18, 8)
	ROUND(Y5, Y6, Y7, Y0, Y1, Y2, Y3, Y4, Y19, 12)
	ROUND(Y4, Y5, Y6, Y7, Y0, Y1, Y2, Y3, Y20, 16)
	ROUND(Y3, Y4, Y5, Y6, Y7, Y0, Y1, Y2, Y21, 20)
	ROUND(Y2, Y3, Y4, Y5, Y6, Y7, Y0, Y1, Y22, 24)
	ROUND(Y1, Y2, Y3, Y4, Y5, Y6, Y7, Y0, Y23, 28)
	ROUND(Y0, Y1, Y2, Y3, Y4, Y5, Y6, Y7, Y24, 32)
	ROUND(Y7, Y0, Y1, Y2, Y3, Y4, Y5, Y6, Y25, 36)
	ROUND(Y6, Y7, Y0, Y1, Y2, Y3, Y4, Y5, Y26, 40)
	ROUND(Y5, Y6, Y7, Y0, Y1, Y2, Y3, Y4, Y27, 44)
	ROUND(Y4, Y5, Y6, Y7, Y0, Y1, Y2, Y3, Y28, 48)
	ROUND(Y3, Y4, Y5, Y6, Y7, Y0, Y1, Y2, Y29, 52)
	ROUND(Y2, Y3, Y4, Y5, Y6, Y7, Y0, Y1, Y30, 56)
	ROUND(Y1, Y2, Y3, Y4, Y5, Y6, Y7, Y0, Y31, 60)
	DECQ CX
	JZ   done

	SCHEDULE(Y16, Y17, Y25, Y30)
	SCHEDULE(Y17, Y18, Y26, Y31)
	SCHEDULE(Y18, Y19, Y27, Y16)
	SCHEDULE(Y19, Y20, Y28, Y17)
	SCHEDULE(Y20, Y21, Y29, Y18)
	SCHEDULE(Y21, Y22, Y30, Y19)
	SCHEDULE(Y22, Y23, Y31, Y20)
	SCHEDULE(Y23, Y24, Y16, Y21)
	SCHEDULE(Y24, Y25, Y17, Y22)
	SCHEDULE(Y25, Y26, Y18, Y23)
	SCHEDULE(Y26, Y27, Y19, Y24)
	SCHEDULE(Y27, Y28, Y20, Y25)
	SCHEDULE(Y28, Y29, Y21, Y26)
	SCHEDULE(Y29, Y30, Y22, Y27)
	SCHEDULE(Y30, Y31, Y23, Y28)
	SCHEDULE(Y31, Y16, Y24, Y29)
	ADDQ $64, AX
	JMP  loop

done:
	STORE_RESULT(0, Y0)
	STORE_RESULT(1, Y1)
	STORE_RESULT(2, Y2)
	STORE_RESULT(3, Y3)
	STORE_RESULT(4, Y4)
	STORE_RESULT(5, Y5)
	STORE_RESULT(6, Y6)
	STORE_RESULT(7, Y7)
	VZEROUPPER
	RET
