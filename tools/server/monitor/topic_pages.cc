// The routes /offline.json, /topics.json and /topic.json: who may read them, their arguments, and their JSON.
// Runs on the thread of the HTTP server.
#include "engine/base/json.h"
#include "engine/base/parse_number.h"
#include "tools/server/monitor/monitor.h"
#include "tools/server/monitor/topics/offline_causes.h"
#include "tools/server/monitor/topics/topic_details.h"
#include "tools/server/monitor/topics/topic_list.h"

namespace hayward::tools {
namespace {

using TopicPage = std::expected<SurveyRequest, HttpResponse>;

HttpResponse json_response(const Json& json) { return {.type = "application/json", .body = json.text()}; }

void add_counts(const PartitionCounts& counts, Json& json) {
  json.key("partitions").value(counts.all).key("offline").value(counts.offline);
  json.key("under_replicated").value(counts.under_replicated).key("reassigning").value(counts.reassigning);
  json.key("below_min_isr").value(counts.below_min_isr).key("at_min_isr").value(counts.at_min_isr);
}

void add_causes(const OfflineCauses& causes, bool shows_names, Json& json) {
  json.key("causes").begin_array();
  for (const auto& [obstacle, cause] : causes.all()) {
    json.begin_object().key("text").value(cause.text());
    json.key("partitions").value(cause.partitions).key("topics").value(cause.topics.size());
    json.key("brokers").array(cause.brokers);
    json.key("some_topics").array(shows_names ? cause.first_topics : std::vector<std::string>());
    json.key("advice").array(cause.advice());
    json.end_object();
  }
  json.end_array();
}

HttpResponse list_json(const TopicList& list) {
  Json json;
  json.begin_object().key("total").value(list.total()).key("matches").value(list.matches());
  json.key("skipped").value(list.skipped()).key("topics").begin_array();
  for (const auto& [topic, row] : list.rows()) {
    json.begin_object().key("name").value(topic).key("replication_factor").value(row.replication_factor);
    add_counts(row.counts, json);
    json.end_object();
  }
  return json_response(json.end_array().end_object());
}

HttpResponse details_json(const TopicDetails& details) {
  if (!details.id()) return json_error(404, "There is no topic with this name.");
  Json json;
  json.begin_object().key("id").value(details.id()->to_string());
  add_counts(details.counts(), json);
  add_causes(details.causes(), true, json);
  json.key("matches").value(details.matches()).key("skipped").value(details.skipped());
  json.key("page_size").value(TopicDetails::page_size).key("rows").begin_array();
  for (const TopicDetails::Row& row : details.rows()) {
    json.begin_object().key("index").value(row.index.value).key("leader").value(row.leader.value);
    json.key("replicas").array(row.replicas);
    json.key("isr").array(row.isr);
    json.key("elr").array(row.elr);
    json.key("adding").array(row.adding);
    json.key("removing").array(row.removing);
    json.key("below_min_isr").value(row.diagnosis.min_isr.level == core::IsrLevel::below_minimum);
    json.key("advice").array(advice_of(row.diagnosis));
    json.end_object();
  }
  return json_response(json.end_array().end_object());
}

std::string argument(const HttpQuery& query, std::string_view key) {
  const auto at = query.arguments.find(key);
  return at == query.arguments.end() ? std::string() : at->second;
}

std::string question_of(const HttpQuery& query) {
  Json json;
  json.value(query.path);
  for (const auto& [key, value] : query.arguments) json.key(key).value(value);
  return json.take();
}

std::optional<PartitionFilter> filter_of(const HttpQuery& query) {
  const std::string show = argument(query, "show");
  if (show.empty() || show == "all") return PartitionFilter::all;
  if (show == "troubled") return PartitionFilter::troubled;
  if (show == "offline") return PartitionFilter::offline;
  if (show == "below_min_isr") return PartitionFilter::below_min_isr;
  return std::nullopt;
}

TopicPage offline_page(const HttpQuery& query, bool shows_names) {
  const auto survey = std::make_shared<OfflineSurvey>();
  const auto respond = [survey, shows_names] {
    Json json;
    add_causes(survey->causes(), shows_names, json.begin_object());
    return json_response(json.end_object());
  };
  return SurveyRequest{query.path, survey, respond};
}

TopicPage list_page(const HttpQuery& query, PartitionFilter filter) {
  TopicList::Question question{.search = argument(query, "search"),
                               .filter = filter,
                               .after = argument(query, "after"),
                               .before = argument(query, "before")};
  if (const std::string broker = argument(query, "broker"); !broker.empty()) {
    const auto id = parse_integer(broker, 0, INT32_MAX);
    if (!id) return std::unexpected(json_error(400, "broker: expected the id of a broker."));
    question.broker = NodeId{static_cast<std::int32_t>(*id)};
  }
  if (!question.after.empty() && !question.before.empty())
    return std::unexpected(json_error(400, "Expected either after or before, found both."));
  const auto survey = std::make_shared<TopicList>(std::move(question));
  return SurveyRequest{question_of(query), survey, [survey] { return list_json(*survey); }};
}

TopicPage details_page(const HttpQuery& query, PartitionFilter filter) {
  const std::string page = argument(query, "page");
  const auto number = page.empty() ? 1 : parse_integer(page, 1, INT32_MAX);
  if (!number) return std::unexpected(json_error(400, "page: expected a number from 1 on."));
  const auto survey =
      std::make_shared<TopicDetails>(argument(query, "name"), filter, static_cast<std::size_t>(*number));
  return SurveyRequest{question_of(query), survey, [survey] { return details_json(*survey); }};
}

}  // namespace

std::optional<TopicPage> topic_page(const HttpQuery& query, const Disclosure& disclosure, const core::Report& report) {
  const bool is_list = query.path == "/topics.json", is_offline = query.path == "/offline.json";
  if (!is_list && !is_offline && query.path != "/topic.json") return std::nullopt;
  // A survey reads the metadata itself, so only the one that can leave the names out may run. This comes before the
  // arguments are read, so that neither the answer nor its time tells which topics exist.
  if (!is_offline && !disclosure.shows_names()) return std::unexpected(json_error(403, disclosure.why_hidden));
  if (!report.knows_metadata)
    return std::unexpected(json_error(503, "Topics are not known until a leader has confirmed the log of this node."));
  if (is_offline) return offline_page(query, disclosure.shows_names());
  const auto filter = filter_of(query);
  if (!filter) return std::unexpected(json_error(400, "show: expected all, troubled, offline or below_min_isr."));
  return is_list ? list_page(query, *filter) : details_page(query, *filter);
}

HttpResponse json_error(unsigned status, std::string_view text) {
  Json json;
  HttpResponse response = json_response(json.begin_object().key("error").value(text).end_object());
  response.status = status;
  return response;
}

}  // namespace hayward::tools
