#include "go_asm.h"
#include "textflag.h"

#define SYS_exit 60
#define SYS_getrlimit 97
#define RLIMIT_NOFILE 7

// INVOKE makes the Call that BX points to.
#define INVOKE \
	MOVQ Call_Number(BX), AX \
	MOVQ Call_A1(BX), DI     \
	MOVQ Call_A2(BX), SI     \
	MOVQ Call_A3(BX), DX     \
	MOVQ Call_A4(BX), R10    \
	SYSCALL

// func Run(clone, first *Call, failure *int) (pid int)
TEXT ·Run(SB), NOSPLIT|NOFRAME, $0-32
	MOVQ  clone+0(FP), BX
	MOVQ  first+8(FP), R12
	MOVQ  failure+16(FP), R13
	INVOKE
	TESTQ AX, AX
	JZ    child
	MOVQ  AX, pid+24(FP)
	RET

child:
	MOVQ R12, BX

next:
	INVOKE
	MOVB  Call_MayFail(BX), CX
	ADDQ  $Call__size, BX
	TESTQ AX, AX
	JGE   next
	TESTB CX, CX
	JNZ   next
	MOVQ  AX, (R13)

exit:
	MOVQ $127, DI
	MOVQ $SYS_exit, AX
	SYSCALL
	JMP  exit

// func fileLimit() (limit Limit)
TEXT ·fileLimit(SB), NOSPLIT|NOFRAME, $0-16
	MOVQ $RLIMIT_NOFILE, DI
	MOVQ $0, limit_Soft+0(FP)
	MOVQ $0, limit_Hard+8(FP)
	LEAQ limit+0(FP), SI
	MOVQ $SYS_getrlimit, AX
	SYSCALL
	RET
