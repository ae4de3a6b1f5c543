#include "textflag.h"

// func prefetch(p *byte, distance, size int)
TEXT ·prefetch(SB), NOSPLIT, $0-24
	MOVD p+0(FP), R0
	MOVD distance+8(FP), R1
	MOVD size+16(FP), R2
	ADD  R1, R0

loop:
	PRFM (R0), PLDL1KEEP
	ADD  $64, R0
	SUBS $64, R2
	BGT  loop
	RET
