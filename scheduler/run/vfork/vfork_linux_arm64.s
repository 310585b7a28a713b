#include "go_asm.h"
#include "textflag.h"

#define SYS_exit 93
#define SYS_getrlimit 163
#define RLIMIT_NOFILE 7

// INVOKE makes the Call that R9 points to.
#define INVOKE \
	MOVD Call_Number(R9), R8 \
	MOVD Call_A1(R9), R0     \
	MOVD Call_A2(R9), R1     \
	MOVD Call_A3(R9), R2     \
	MOVD Call_A4(R9), R3     \
	SVC

// func Run(clone, first *Call, failure *int) (pid int)
TEXT ·Run(SB), NOSPLIT|NOFRAME, $0-32
	MOVD clone+0(FP), R9
	MOVD first+8(FP), R10
	MOVD failure+16(FP), R11
	MOVD Call_A4(R9), R4     // clone takes the TID address as its fifth argument
	INVOKE
	CBZ  R0, child
	MOVD R0, pid+24(FP)
	RET

child:
	MOVD R10, R9

next:
	INVOKE
	MOVBU Call_MayFail(R9), R1
	ADD   $Call__size, R9
	TBZ   $63, R0, next
	CBNZ  R1, next
	MOVD  R0, (R11)

exit:
	MOVD $127, R0
	MOVD $SYS_exit, R8
	SVC
	B    exit

// func fileLimit() (limit Limit)
TEXT ·fileLimit(SB), NOSPLIT|NOFRAME, $0-16
	MOVD $RLIMIT_NOFILE, R0
	MOVD ZR, limit_Soft+0(FP)
	MOVD ZR, limit_Hard+8(FP)
	MOVD $limit+0(FP), R1
	MOVD $SYS_getrlimit, R8
	SVC
	RET
