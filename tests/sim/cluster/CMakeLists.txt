# Simulates whole clusters with the real code of the controllers. The program hayward-sim runs any seed. If a seed
# fails, it searches for a simpler simulation that also fails, and prints what happens in it.
set(world wire.cc connections.cc broker_host.cc topic_client.cc topic_history.cc seen_log.cc
  stranger.cc judge.cc judge_leases.cc judge_votes.cc producer_ids.cc coverage.cc machine.cc machine_shards.cc offline_disk.cc sim_cluster.cc
  cluster_world.cc cluster_faults.cc cluster_network.cc cluster_disks.cc cluster_combined.cc cluster_health.cc shrink.cc)
add_library(hayward_sim_cluster STATIC ${world})
hayward_group_sources(hayward_sim_cluster)
hayward_compile_as(hayward_sim_cluster any)
# The simulator also runs the two classes of the server that follow the committed metadata.
set(followers "${PROJECT_SOURCE_DIR}/tools/server/run/login_tracker.cc" "${PROJECT_SOURCE_DIR}/tools/server/run/node_settings.cc")
if(HAYWARD_MUTANTS)
  hayward_use_patched_copies(followers)
endif()
hayward_sources(work work)
target_sources(hayward_sim_cluster PRIVATE ${work} ${followers})
set_source_files_properties(${work} ${followers} PROPERTIES UNITY_GROUP work)
set_source_files_properties(${world} PROPERTIES UNITY_GROUP world)
hayward_sources(harmless harmless)
target_sources(hayward_sim_cluster PRIVATE ${harmless})
list(FILTER harmless EXCLUDE REGEX "/work_meter\\.cc$")  # it replaces operator new, which must not be inlined
set_source_files_properties(${harmless} PROPERTIES UNITY_GROUP harmless)
hayward_sources(lost lost)
target_sources(hayward_sim_cluster PRIVATE ${lost})
set_source_files_properties(${lost} PROPERTIES UNITY_GROUP harmless)
hayward_sources(procedures procedures)
target_sources(hayward_sim_cluster PRIVATE ${procedures})
set_source_files_properties(${procedures} PROPERTIES UNITY_GROUP procedures)
hayward_sources(crashes crashes)
target_sources(hayward_sim_cluster PRIVATE ${crashes})
set_source_files_properties(${crashes} PROPERTIES UNITY_GROUP harmless)
set_target_properties(hayward_sim_cluster PROPERTIES UNITY_BUILD_MODE GROUP)
target_link_libraries(hayward_sim_cluster PUBLIC hayward_flags hayward_core hayward_driver hayward_log hayward_net hayward_sim
  hayward_model_broker hayward_sim_oracle)
if(NOT HAYWARD_SANITIZE)
  find_package(mimalloc REQUIRED)  # the program hayward uses the same allocator
  target_link_libraries(hayward_sim_cluster PUBLIC mimalloc)
endif()

add_executable(hayward-sim main.cc)
hayward_compile_as(hayward-sim rare)
target_link_libraries(hayward-sim PRIVATE hayward_sim_cluster)

add_executable(test_sim_cluster cluster_test.cc)
hayward_compile_as(test_sim_cluster test)
if(HAYWARD_MUTANTS)  # the simulator of the log finds one of the deliberate bugs
  target_sources(test_sim_cluster PRIVATE ../log/world.cc ../log/damage_pairs_test.cc)
  hayward_group_sources(test_sim_cluster)
endif()
target_link_libraries(test_sim_cluster PRIVATE hayward_sim_cluster GTest::gtest GTest::gtest_main)
# In the long form, this program can take hours, and a stopped test begins anew. So it is divided into shards.
list(REMOVE_ITEM HAYWARD_FORMS long)
hayward_add_googletest(test_sim_cluster)
foreach(shard RANGE 12)
  hayward_add_googletest(test_sim_cluster.part_${shard} FORMS long ENVIRONMENT GTEST_TOTAL_SHARDS=13 GTEST_SHARD_INDEX=${shard})
endforeach()
