# libFuzzer programs; the presets asan and fuzz build them. Each multiplexes many entry points.
millrace_fuzzer(fuzz_kafka_codec kafka_codec_fuzz.cc RUNS 10000 DEPS millrace_kafka_test_support)
millrace_fuzzer(fuzz_command_codec command_codec_fuzz.cc RUNS 20000 DEPS millrace_controller_test_support)
millrace_fuzzer(fuzz_metadata_codec metadata_codec_fuzz.cc
  RUNS 20000 DEPS millrace_controller_test_support millrace_metadata_log)
millrace_fuzzer(fuzz_record_batch record_batch_fuzz.cc RUNS 20000 DEPS millrace_records_test_support)
millrace_fuzzer(fuzz_storage storage_fuzz.cc RUNS 1000 DEPS millrace_sim)
millrace_fuzzer(fuzz_schema_decoders schema_decoders_fuzz.cc RUNS 10000 DEPS millrace_inspect)
millrace_fuzzer(fuzz_record_filter record_filter_fuzz.cc RUNS 10000 DEPS millrace_inspect millrace::re2)

# These compile the few files that they test. The libraries broker and peer would double the time of the ASan build.
set(top ${CMAKE_SOURCE_DIR})
millrace_fuzzer(fuzz_peer_codec peer_codec_fuzz.cc ${top}/tests/unit/node/peer/random_frames.cc
  ${top}/node/peer/convert.cc ${top}/node/peer/decode_message.cc ${top}/node/peer/encode_message.cc
  RUNS 20000 DEPS millrace_raft millrace_peer_proto)
millrace_fuzzer(fuzz_replication_codec replication_codec_fuzz.cc ${top}/node/replication/frame_codec.cc
  ${top}/node/replication/share_codec.cc
  RUNS 5000 DEPS millrace_storage millrace_replication_proto)
millrace_fuzzer(fuzz_compressed_frame compressed_frame_fuzz.cc ${top}/node/replication/compressed_frame.cc
  ${top}/node/replication/frame_compressor.cc ${top}/node/replication/zstd_streams.cc
  RUNS 5000 DEPS millrace_base millrace::zstd)
millrace_fuzzer(fuzz_sasl_token sasl_token_fuzz.cc ${top}/broker/sasl/plain_token.cc ${top}/broker/sasl/scram_server.cc
  ${top}/broker/sasl/bearer_token.cc
  RUNS 20000 DEPS millrace_controller millrace_security)
millrace_fuzzer(fuzz_mirror_source mirror_source_fuzz.cc ${top}/broker/mirror/source_batches.cc ${top}/node/mirror/source_file.cc
  ${top}/node/tls/stores.cc
  RUNS 5000 DEPS millrace_records_test_support millrace_security millrace_storage)
millrace_fuzzer(fuzz_report_codec report_codec_fuzz.cc ${top}/node/console/history.cc ${top}/node/console/report_codec.cc
  RUNS 5000 DEPS millrace_health millrace_console_proto)
millrace_fuzzer(fuzz_scan_codec scan_codec_fuzz.cc ${top}/node/console/records/scan_codec.cc
  ${top}/node/console/records/scan_query.cc
  RUNS 5000 DEPS millrace_inspect millrace_console_proto absl::strings)
millrace_fuzzer(fuzz_yaml_tree yaml_tree_fuzz.cc ${top}/cli/apply/yaml_tree.cc ${top}/cli/text/nearest.cc
  RUNS 5000 DEPS millrace_base millrace::yaml absl::strings)
millrace_fuzzer(fuzz_topic_copy topic_copy_fuzz.cc ${top}/cli/copy/copy_progress.cc ${top}/cli/copy/dead_letter.cc
  RUNS 10000 DEPS millrace_inspect millrace_web absl::strings)
millrace_fuzzer(fuzz_share_snapshot share_snapshot_fuzz.cc ${top}/broker/share/share_snapshot.cc ${top}/broker/share/share_window.cc
  RUNS 20000 DEPS millrace_kafka millrace_storage)
set(streams ${top}/broker/groups/streams)
millrace_fuzzer(fuzz_streams_records streams_records_fuzz.cc ${streams}/configured_topics.cc ${streams}/reconcile_tasks.cc
  ${streams}/streams_group.cc ${streams}/streams_records.cc ${streams}/topology.cc
  RUNS 3000 DEPS millrace_controller millrace_kafka millrace_storage)
millrace_fuzzer(fuzz_client_metrics client_metrics_fuzz.cc ${top}/node/telemetry/metrics_decoder.cc ${top}/node/telemetry/push_samples.cc
  ${top}/node/telemetry/series_table.cc
  RUNS 20000 DEPS millrace_kafka millrace_storage protobuf::libprotobuf absl::flat_hash_map absl::flat_hash_set absl::strings)
millrace_fuzzer(fuzz_access_token access_token_fuzz.cc RUNS 3000 DEPS millrace_oauth millrace::cjose absl::strings)
millrace_fuzzer(fuzz_conditions conditions_fuzz.cc ${top}/broker/conditions/batch_conditions.cc
  RUNS 20000 DEPS millrace_storage absl::strings)
millrace_fuzzer(fuzz_jks jks_fuzz.cc RUNS 3000 DEPS millrace_security)
set_source_files_properties(jks_fuzz.cc PROPERTIES
  COMPILE_DEFINITIONS MILLRACE_JKS_FILE="${top}/tests/golden/certificates/java_format.jks")
millrace_fuzzer(fuzz_tier tier_fuzz.cc RUNS 10000 DEPS millrace_storage)
millrace_fuzzer(fuzz_s3_response s3_response_fuzz.cc ${top}/node/s3/s3_location.cc ${top}/node/s3/s3_request.cc
  ${top}/node/s3/s3_response.cc
  RUNS 10000 DEPS millrace_aws millrace_security millrace::pugixml)
