#include "textflag.h"

// func prefetch(p *byte, distance, size int)
TEXT ·prefetch(SB), NOSPLIT, $0-24
	MOVQ p+0(FP), SI
	ADDQ distance+8(FP), SI
	MOVQ size+16(FP), CX

loop:
	PREFETCHT0 (SI)
	ADDQ       $64, SI
	SUBQ       $64, CX
	JG         loop
	RET
