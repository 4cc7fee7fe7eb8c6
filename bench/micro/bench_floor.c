/* bench_floor.c - the least CPU time for passing one encrypted record to every process of a tree.
 *
 *     bench_floor [MEMBERS RATE RECORDS]
 *
 * Each process has one thread and no state. It sleeps in recv(), decrypts the record, and encrypts
 * it for two children over loopback TCP. A real member can be cheaper only by batching.
 */
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/evp.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

enum { TEXT_LEN = 256, TAG_LEN = 16, CHILDREN = 2 };

struct member {
    long ix;
    int parent; /* a socket, or -1 for the root */
    int children[CHILDREN], children_n;
    EVP_CIPHER_CTX *cipher;
};

static void require(bool holds, const char *what)
{
    if (holds)
        return;
    fprintf(stderr, "bench_floor: cannot %s\n", what);
    _exit(1);
}

static long cpu_ns(void)
{
    struct timespec t;

    clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &t);
    return t.tv_sec * 1000000000 + t.tv_nsec;
}

/* The nonce is constant, because nothing here is secret. */
static void crypt_record(EVP_CIPHER_CTX *c, bool encrypts, const uint8_t *from, uint8_t *to)
{
    static const uint8_t nonce[12];
    int n;

    require(EVP_CipherInit_ex(c, NULL, NULL, NULL, nonce, encrypts) == 1 &&
                EVP_CipherUpdate(c, to, &n, from, TEXT_LEN) == 1 &&
                (encrypts ||
                 EVP_CIPHER_CTX_ctrl(c, EVP_CTRL_GCM_SET_TAG, TAG_LEN, to + TEXT_LEN) == 1) &&
                EVP_CipherFinal_ex(c, to, &n) == 1 &&
                (!encrypts ||
                 EVP_CIPHER_CTX_ctrl(c, EVP_CTRL_GCM_GET_TAG, TAG_LEN, to + TEXT_LEN) == 1),
            "use AES-GCM");
}

static void connect_pair(int ends[2])
{
    struct sockaddr_in a = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t len = sizeof(a);
    int listener = socket(AF_INET, SOCK_STREAM, 0), on = 1;

    ends[0] = socket(AF_INET, SOCK_STREAM, 0);
    require(listener >= 0 && ends[0] >= 0 && bind(listener, (struct sockaddr *)&a, len) == 0 &&
                listen(listener, 1) == 0 &&
                getsockname(listener, (struct sockaddr *)&a, &len) == 0 &&
                connect(ends[0], (struct sockaddr *)&a, len) == 0 &&
                setsockopt(ends[0], IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on)) == 0,
            "connect");
    ends[1] = accept(listener, NULL, NULL);
    close(listener);
}

/* Returns in every process of the tree. */
static void grow_tree(struct member *m, long members_n)
{
    for (long child;
         m->children_n < CHILDREN && (child = CHILDREN * m->ix + 1 + m->children_n) < members_n;) {
        int ends[2];

        connect_pair(ends);
        pid_t pid = fork();
        require(pid >= 0, "fork");
        close(ends[pid == 0 ? 0 : 1]);
        if (pid == 0)
            *m = (struct member){.ix = child, .parent = ends[1], .cipher = m->cipher};
        else
            m->children[m->children_n++] = ends[0];
    }
}

static void pass_record(const struct member *m, long rate)
{
    uint8_t text[TEXT_LEN + TAG_LEN] = {0}, sealed[sizeof(text)];

    if (m->parent < 0) {
        usleep((useconds_t)(1000000 / rate));
    } else {
        require(recv(m->parent, text, sizeof(text), MSG_WAITALL) == sizeof(text), "receive");
        crypt_record(m->cipher, false, text, text);
    }
    for (int k = 0; k < m->children_n; k++) {
        crypt_record(m->cipher, true, text, sealed);
        require(send(m->children[k], sealed, sizeof(sealed), 0) == sizeof(sealed), "send");
    }
}

int main(int argc, char **argv)
{
    static const uint8_t key[16];
    long sizes[] = {54, 50, 50};

    for (int k = 0; argc == 4 && k < 3; k++)
        sizes[k] = strtol(argv[k + 1], NULL, 10);
    long members_n = sizes[0], rate = sizes[1], records_n = sizes[2];
    require((argc == 1 || argc == 4) && members_n > 0 && rate > 0 && records_n > 0,
            "read the arguments [MEMBERS RATE RECORDS]");
    atomic_long *total_ns =
        mmap(NULL, sizeof(*total_ns), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    struct member m = {.parent = -1, .cipher = EVP_CIPHER_CTX_new()};

    require(total_ns != MAP_FAILED && m.cipher != NULL &&
                EVP_EncryptInit_ex(m.cipher, EVP_aes_128_gcm(), NULL, key, NULL) == 1,
            "start");
    grow_tree(&m, members_n);
    pass_record(&m, rate); /* the first record pays for the new process's pages */
    long began_ns = cpu_ns();
    for (long k = 0; k < records_n; k++)
        pass_record(&m, rate);
    atomic_fetch_add(total_ns, cpu_ns() - began_ns);
    for (int status; wait(&status) > 0;)
        require(status == 0, "finish, because a member has failed");
    if (m.parent < 0)
        printf("floor: %ld ns per record and member\n", *total_ns / records_n / members_n);
    EVP_CIPHER_CTX_free(m.cipher);
    return 0;
}
