/* The boundary between a node and its HTTP plugin (m31_http.so): C types only, so that neither side needs
   to share a library of the other. libcurl alone would triple the start of a one-liner; so it is
   loaded at the first request and never unloaded.

   The plugin has no thread and no loop of its own: it tells what to watch and when to call it, and is
   called when that happens. Thread: all calls on one thread (after open: the I/O thread). The host's
   functions are called from within the plugin's, but for `finished`, never while curl is at work; it
   may start and cancel requests. Memory belongs to who made it; what a result points to lives until
   `finished` returns. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

#define M31_HTTP_ABI 9u

enum M31HttpOutcome {
  M31_HTTP_OK = 0,         /* an answer came, whatever its status */
  M31_HTTP_TIMEOUT,        /* no connection within the time for it */
  M31_HTTP_NO_HOST,        /* its name has no address */
  M31_HTTP_NO_CONNECTION,  /* refused, unreachable, broken off */
  M31_HTTP_TOO_LARGE,
  M31_HTTP_BAD_ADDRESS,
  M31_HTTP_BAD_ANSWER,     /* no HTTP, or cut off */
  M31_HTTP_TLS,
  M31_HTTP_FAILED,         /* anything else: message says what */
};

enum { M31_HTTP_READ = 1, M31_HTTP_WRITE = 2, M31_HTTP_ERROR = 4 };

/* What the host wants after a part of a body. After a pause, the same part is offered again. */
enum { M31_HTTP_STOP = 0, M31_HTTP_MORE = 1, M31_HTTP_PAUSE = 2 };

typedef struct M31HttpRequest {
  const char* url;         /* absolute */
  const char* method;
  const char* headers;     /* "name: value\n" each, checked by the host */
  const char* body;        /* lives until the request is finished or cancelled */
  size_t body_bytes;
  const char* proxy;       /* It is empty for none. */
  const char* no_proxy;    /* The hosts that do not use it, as in the variable of that name. */
  int is_raw;              /* The body is neither decoded nor limited in size, and the host may pause it. */
  const char* ca_bundle;   /* The path of a file of trusted certificates, or null. */
} M31HttpRequest;

typedef struct M31HttpResult {
  uint32_t outcome;
  int32_t status;
  int32_t system_error;    /* errno, or 0 */
  const char* redirect;    /* where it leads, absolute; that is not followed, and has no body. Else "" */
  const char* content_type;/* as it was sent; "" when it was not */
  const char* headers;     /* of the answer, "name:value\n" each */
  const char* reason;      /* "Not Found"; "" where HTTP has none */
  const char* message;     /* libcurl's words when outcome is not ok */
} M31HttpResult;

typedef struct M31HttpHost {
  void* context;
  void (*watch)(void* context, int fd, unsigned events);   /* 0: no longer */
  void (*set_timer)(void* context, int64_t after_ms);      /* replaces the one before; -1: none */
  /* More of a body, decoded. expected_bytes: what the answer says its whole size is, or -1. */
  int (*body)(void* context, uint64_t request, const char* bytes, size_t size_bytes, int64_t expected_bytes);
  /* The status and the headers of the answer to a raw request, before the first part of its body. */
  void (*head)(void* context, uint64_t request, int32_t status, const char* headers);
  /* The request has a socket, so it waits for no name any more. This may be called several times. */
  void (*resolved)(void* context, uint64_t request);
  void (*finished)(void* context, uint64_t request, const M31HttpResult* result);
} M31HttpHost;

typedef struct M31HttpLimits {
  int64_t connect_timeout_ms;
  int64_t body_bytes_max;
} M31HttpLimits;

typedef struct M31Http M31Http;

typedef struct M31HttpPlugin {
  M31Http* (*open)(const M31HttpHost* host, const M31HttpLimits* limits);   /* null: out of memory */
  /* 0: could not be started, and `finished` will not be called. */
  int (*start)(M31Http* http, uint64_t request, const M31HttpRequest* what);
  int64_t (*received)(M31Http* http, uint64_t request);                     /* bytes so far in both directions, headers too */
  void (*resume)(M31Http* http, uint64_t request);                          /* after a pause; it may have ended since */
  void (*cancel)(M31Http* http, uint64_t request);                          /* `finished` will not be called */
  void (*on_fd)(M31Http* http, int fd, unsigned events);
  void (*on_timer)(M31Http* http);
  void (*close)(M31Http* http);                                             /* cancels all */
} M31HttpPlugin;

/* The plugin's one symbol. Null when it speaks another ABI. Call it once, with all signals blocked. */
const M31HttpPlugin* m31_http_plugin(uint32_t abi);

#ifdef __cplusplus
}
#endif
