/* The backends and their jobs. It knows which backend has each job, and which jobs are unsent or done. The frontend
 * sends the jobs that this pool assigns.
 */
#ifndef EXAMPLES_POOL_H
#define EXAMPLES_POOL_H

#include <motet/motet.h>

#include <stdbool.h>
#include <stddef.h>

#define POOL_MAX_BACKENDS 64
#define POOL_NONE (-1)

typedef struct job {
    char *text;
    motet_span_t *span; /* from the first sending to the result */
    int32_t backend;    /* index of its backend, or POOL_NONE */
    int32_t lost_by;    /* index of its last backend, if that stopped, until pool_resent(); or POOL_NONE */
    bool done;
} job_t;

typedef struct backend {
    motet_ref_t *ref;
    char *language;
    char *address; /* of its node */
    int64_t unfinished;
    int64_t lost; /* of those it lost when it stopped, how many no other backend has yet */
    bool terminated;
    bool removed; /* its node is no longer a member */
    bool refused; /* it could take nothing just now */
} backend_t;

typedef struct pool {
    job_t *jobs;
    int64_t job_count;
    int64_t next;     /* how many jobs were handed out, without those of stopped backends */
    int64_t allowed;  /* how many may be handed out by now; after the last job, the first one follows again */
    int64_t *waiting; /* jobs to hand out again */
    int64_t *scratch; /* space for the numbers of all jobs */
    int64_t waiting_count;
    int64_t done;
    int64_t duplicates;
    int64_t window; /* the most unfinished jobs of one backend */
    backend_t backends[POOL_MAX_BACKENDS];
    int32_t backend_count;
    int32_t turn; /* the backend that is next to get a job */
} pool_t;

/* Creates a job for each line of a file. Returns false if the file cannot be read. */
bool pool_load(pool_t *pool, const char *path);
void pool_free(pool_t *pool);

/* Adds a backend. Returns its index; POOL_NONE if it is registered already, or the pool is full. */
int32_t pool_add(pool_t *pool, const motet_ref_t *ref, char *language);

/* Returns the index of the backend with this ref; POOL_NONE if there is none. */
int32_t pool_find(const pool_t *pool, const motet_ref_t *ref);

/* Assigns a job to a backend. Returns the number of the job; -1 if no job is left, or the backend has enough. */
int64_t pool_hand_out(pool_t *pool, int32_t backend);

/* Returns a job that could not be sent to the unsent ones. */
void pool_take_back(pool_t *pool, int64_t job);

/* Returns all unfinished jobs of a stopped backend to the unsent ones. Returns their number. */
int64_t pool_lose(pool_t *pool, int32_t backend);

/* Writes the numbers of the jobs that this backend has lost and others now have, each once. Returns how many. */
int64_t pool_resent(pool_t *pool, int32_t backend, int64_t *jobs);

/* Stores a result. Returns false if the job was done already. */
bool pool_finish(pool_t *pool, int64_t job);

#endif
