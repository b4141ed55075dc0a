// The application of ../__init__.py with librdkafka, from 1.9 on. Without arguments, it prints the library's version.
#include <err.h>
#include <librdkafka/rdkafka.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

enum { kTimeoutMs = 60000, kMostRecords = 5000 };
static const char *bootstrap, *name, *authority;
static char copy_id[256], copy_topic[256];

static rd_kafka_t* producer;  // watch_producer() replaces it after a fatal error
static pthread_mutex_t producer_lock = PTHREAD_MUTEX_INITIALIZER;

static rd_kafka_message_t* batch[kMostRecords];  // what the copy has read and not yet committed
static int batch_size;
static rd_kafka_resp_err_t copy_delivery;  // the result of the record that the copy wrote last
static _Atomic time_t offsets_overdue_at;  // 0 unless the copy is sending its offsets

static void set(rd_kafka_conf_t* settings, const char* key, const char* value) {
  char text[512];
  if (rd_kafka_conf_set(settings, key, value, text, sizeof text) != RD_KAFKA_CONF_OK) errx(1, "%s", text);
}

static rd_kafka_t* new_client(rd_kafka_type_t type, rd_kafka_conf_t* settings) {
  set(settings, "bootstrap.servers", bootstrap);
  set(settings, "allow.auto.create.topics", "false");
  if (authority) set(settings, "security.protocol", "ssl");
  if (authority) set(settings, "ssl.ca.location", authority);
  char text[512];
  rd_kafka_t* client = rd_kafka_new(type, settings, text, sizeof text);
  if (!client) errx(1, "%s", text);
  return client;
}

static rd_kafka_t* new_producer(const char* id, void (*report)(rd_kafka_t*, const rd_kafka_message_t*, void*)) {
  rd_kafka_conf_t* settings = rd_kafka_conf_new();
  set(settings, "enable.idempotence", "true");
  if (id) set(settings, "transactional.id", id);
  rd_kafka_conf_set_dr_msg_cb(settings, report);
  return new_client(RD_KAFKA_PRODUCER, settings);
}

static rd_kafka_t* new_consumer(rd_kafka_conf_t* settings, const char* group, const char* topic, const char* another) {
  set(settings, "group.id", group);
  set(settings, "isolation.level", "read_committed");
  set(settings, "auto.offset.reset", "earliest");
  rd_kafka_t* consumer = new_client(RD_KAFKA_CONSUMER, settings);
  rd_kafka_poll_set_consumer(consumer);
  rd_kafka_topic_partition_list_t* topics = rd_kafka_topic_partition_list_new(2);
  rd_kafka_topic_partition_list_add(topics, topic, RD_KAFKA_PARTITION_UA);
  if (another) rd_kafka_topic_partition_list_add(topics, another, RD_KAFKA_PARTITION_UA);
  rd_kafka_subscribe(consumer, topics);
  rd_kafka_topic_partition_list_destroy(topics);
  return consumer;
}

static rd_kafka_resp_err_t send_value(rd_kafka_t* client, const char* topic, int partition, void* value, size_t size) {
  return rd_kafka_producev(client, RD_KAFKA_V_TOPIC(topic), RD_KAFKA_V_PARTITION(partition),
                           RD_KAFKA_V_VALUE(value, size), RD_KAFKA_V_MSGFLAGS(RD_KAFKA_MSG_F_COPY), RD_KAFKA_V_END);
}

// NULL if there is none. The library recovers by itself from every error that is not fatal.
static rd_kafka_message_t* next_record(rd_kafka_t* consumer, int timeout_ms) {
  rd_kafka_message_t* record = rd_kafka_consumer_poll(consumer, timeout_ms);
  if (!record || !record->err) return record;
  fprintf(stderr, "%s: %s: %s\n", rd_kafka_name(consumer), rd_kafka_err2name(record->err),
          rd_kafka_message_errstr(record));
  rd_kafka_message_destroy(record);
  return NULL;
}

static bool reports_fatal_error(rd_kafka_t* client, const char* part) {
  char text[512];
  rd_kafka_resp_err_t code = rd_kafka_fatal_error(client, text, sizeof text);
  if (code) printf("error %s %s: %s\n", part, rd_kafka_err2name(code), text);
  return code;
}

static void print_record(const char* verb, const rd_kafka_message_t* record) {
  printf("%s %s %d %lld %.*s\n", verb, rd_kafka_topic_name(record->rkt), record->partition, (long long)record->offset,
         (int)record->len, (char*)record->payload);
}

static void print_delivery(rd_kafka_t* client, const rd_kafka_message_t* record, void* unused) {
  if (!record->err) print_record("acked", record);
  else
    printf("failed %s %d %.*s %s: %s\n", rd_kafka_topic_name(record->rkt), record->partition, (int)record->len,
           (char*)record->payload, rd_kafka_err2name(record->err), rd_kafka_err2str(record->err));
}

static void* watch_producer(void* unused) {
  for (;; usleep(25000)) {
    if (offsets_overdue_at == time(NULL)) fputs("send_offsets_to_transaction ignores its timeout\n", stderr);
    pthread_mutex_lock(&producer_lock);
    rd_kafka_poll(producer, 0);
    if (reports_fatal_error(producer, "producer")) {
      rd_kafka_purge(producer, RD_KAFKA_PURGE_F_QUEUE | RD_KAFKA_PURGE_F_INFLIGHT);
      rd_kafka_flush(producer, kTimeoutMs);  // reports the purged records as failed
      rd_kafka_destroy(producer);
      producer = new_producer(NULL, print_delivery);
    }
    pthread_mutex_unlock(&producer_lock);
  }
}

static void* consume(void* unused) {
  for (;; sleep(1)) {
    rd_kafka_t* consumer = new_consumer(rd_kafka_conf_new(), name, "wide", copy_topic);
    while (!reports_fatal_error(consumer, "consumer")) {
      rd_kafka_message_t* record = next_record(consumer, 1000);
      if (!record) continue;
      print_record("read", record);
      rd_kafka_message_destroy(record);
    }
    rd_kafka_consumer_close(consumer);
    rd_kafka_destroy(consumer);
  }
}

static void drop_batch(void) {
  while (batch_size > 0) rd_kafka_message_destroy(batch[--batch_size]);
}

// A rebalance rewinds to the committed offsets, so the batch will be read again. Without this callback, the library
// would rewind in the background, even during a transaction, and the copy would have duplicates.
static void rebalance(rd_kafka_t* consumer, rd_kafka_resp_err_t event, rd_kafka_topic_partition_list_t* partitions,
                      void* unused) {
  drop_batch();
  rd_kafka_assign(consumer, event == RD_KAFKA_RESP_ERR__ASSIGN_PARTITIONS ? partitions : NULL);
}

static void note_delivery(rd_kafka_t* client, const rd_kafka_message_t* record, void* unused) {
  copy_delivery = record->err;
}

static bool succeeds(rd_kafka_error_t* error) {
  if (!error) return true;
  printf("error copy %s: %s\n", rd_kafka_error_name(error), rd_kafka_error_string(error));
  rd_kafka_error_destroy(error);
  return false;
}

static bool is_ok(rd_kafka_resp_err_t code) {
  return !code || succeeds(rd_kafka_error_new(code, "%s", rd_kafka_err2str(code)));
}

static bool write_and_abort(rd_kafka_t* writer) {
  return succeeds(rd_kafka_begin_transaction(writer)) &&
         is_ok(send_value(writer, copy_topic, batch[0]->partition, "aborted", strlen("aborted"))) &&
         is_ok(rd_kafka_flush(writer, kTimeoutMs)) && is_ok(copy_delivery) &&
         succeeds(rd_kafka_abort_transaction(writer, -1)) && puts("aborted") >= 0;
}

static bool commit_batch(rd_kafka_t* writer, rd_kafka_t* reader) {
  rd_kafka_topic_partition_list_t* offsets = rd_kafka_topic_partition_list_new(1);
  rd_kafka_consumer_group_metadata_t* group = rd_kafka_consumer_group_metadata(reader);
  bool ok = succeeds(rd_kafka_begin_transaction(writer));
  for (int i = 0; ok && i < batch_size; i++) {
    rd_kafka_topic_partition_t* position = rd_kafka_topic_partition_list_find(offsets, "ledger", batch[i]->partition);
    if (!position) position = rd_kafka_topic_partition_list_add(offsets, "ledger", batch[i]->partition);
    position->offset = batch[i]->offset + 1;
    ok = is_ok(send_value(writer, copy_topic, batch[i]->partition, batch[i]->payload, batch[i]->len));
  }
  offsets_overdue_at = time(NULL) + kTimeoutMs / 1000 + 5;
  ok = ok && succeeds(rd_kafka_send_offsets_to_transaction(writer, offsets, group, kTimeoutMs));
  offsets_overdue_at = 0;
  ok = ok && succeeds(rd_kafka_commit_transaction(writer, -1));
  rd_kafka_consumer_group_metadata_destroy(group);
  rd_kafka_topic_partition_list_destroy(offsets);
  return ok;
}

static void copy_until_error(rd_kafka_t* writer) {
  rd_kafka_conf_t* settings = rd_kafka_conf_new();
  set(settings, "enable.auto.commit", "false");
  rd_kafka_conf_set_rebalance_cb(settings, rebalance);
  rd_kafka_t* reader = new_consumer(settings, copy_id, "ledger", NULL);
  for (int count = 1; !reports_fatal_error(reader, "copy"); drop_batch(), sleep(1)) {
    for (rd_kafka_message_t* record; batch_size < kMostRecords && (record = next_record(reader, 0));)
      batch[batch_size++] = record;
    if (batch_size == 0) continue;
    if (count++ % 5 == 0 && !write_and_abort(writer)) break;
    if (!commit_batch(writer, reader)) break;
  }
  drop_batch();
  rd_kafka_consumer_close(reader);
  rd_kafka_destroy(reader);
}

static void* copy(void* unused) {
  for (;; sleep(1)) {
    rd_kafka_t* writer = new_producer(copy_id, note_delivery);
    if (succeeds(rd_kafka_init_transactions(writer, kTimeoutMs))) copy_until_error(writer);
    rd_kafka_destroy(writer);
  }
}

int main(int count, char** arguments) {
  if (count < 3) return puts(rd_kafka_version_str()) < 0;
  bootstrap = arguments[1], name = arguments[2], authority = arguments[3];
  snprintf(copy_id, sizeof copy_id, "%s-copy", name);
  snprintf(copy_topic, sizeof copy_topic, "copy-%s", name);
  setlinebuf(stdout);
  producer = new_producer(NULL, print_delivery);
  pthread_t thread;
  pthread_create(&thread, NULL, watch_producer, NULL);
  pthread_create(&thread, NULL, consume, NULL);
  pthread_create(&thread, NULL, copy, NULL);
  char *topic, *value;
  for (int partition; scanf("%ms %d %ms", &topic, &partition, &value) == 3; free(topic), free(value)) {
    pthread_mutex_lock(&producer_lock);
    rd_kafka_resp_err_t code = send_value(producer, topic, partition, value, strlen(value));
    pthread_mutex_unlock(&producer_lock);
    if (code)
      printf("failed %s %d %s %s: %s\n", topic, partition, value, rd_kafka_err2name(code), rd_kafka_err2str(code));
  }
  _exit(0);  // exit() would clean up OpenSSL under the library's threads
}
