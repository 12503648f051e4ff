// A PKCS#11 library that wraps SoftHSM, and fails as real devices do. Files in the working directory steer it:
//
//   login   C_Login returns the code in this file, in hex
//   cut     the device is lost at that moment
//   lost    the device is lost. Calls that a library can answer from memory still succeed
//
// Like a YubiHSM, it takes a message of more than 3,134 bytes for a bad argument.
#include <dlfcn.h>
#include <stdio.h>
#include <unistd.h>

typedef unsigned long Word;
enum { ARGUMENTS_BAD = 0x07, DEVICE_REMOVED = 0x32 };

// CK_FUNCTION_LIST of version 2.40.
typedef struct {
    unsigned char version[2];
    void *before_token_info[6];
    Word (*token_info)(Word, void *);
    void *before_login[11];
    Word (*login)(Word, Word, void *, Word);
    void *before_sign[24];
    Word (*sign)(Word, void *, Word, void *, Word *);
    void *rest[24];
} Functions;

static Functions *real, wrapped;

static int is_lost(void) { return access("lost", F_OK) == 0; }

static Word token_info(Word slot, void *info) { return is_lost() ? DEVICE_REMOVED : real->token_info(slot, info); }

static Word login(Word session, Word user, void *pin, Word length) {
    Word code;
    FILE *file = fopen("login", "r");
    rename("cut", "lost");
    return file && fscanf(file, "%lx", &code) == 1 ? code : real->login(session, user, pin, length);
}

static Word sign(Word session, void *message, Word length, void *signature, Word *size) {
    // This also ends the operation, as an error must.
    Word code = real->sign(session, message, length, signature, size);
    return !signature ? code : is_lost() ? DEVICE_REMOVED : length > 3134 ? ARGUMENTS_BAD : code;
}

Word C_GetFunctionList(Functions **functions) {
    Word (*get)(Functions **) = dlsym(dlopen(MODULE, RTLD_NOW), "C_GetFunctionList");
    Word code = get(&real);
    wrapped = *real;
    wrapped.token_info = token_info;
    wrapped.login = login;
    wrapped.sign = sign;
    *functions = &wrapped;
    return code;
}
