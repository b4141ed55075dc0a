// Suppressions for ThreadSanitizer. Debian's libspdlog is not built with the sanitizer, so correct synchronisation
// inside it looks like a data race. libspdlog never calls our code, so data races in our code are still reported.
// Owner: tests. Only the sanitizer's run-time library calls this function.
extern "C" const char* __tsan_default_suppressions() { return "race:libspdlog.so\n"; }
