package event

// The events of the process, and of the lifecycle of a broker.
var (
	ProcessVersion = declare(Info, "process.version", "version",
		"The process starts.")
	ProcessConfigWarning = declare(Warn, "process.config_warning", "_",
		"A config is unknown, has no effect, or is probably a mistake.")
	ProcessDevelopmentMode = declare(Info, "process.development_mode", "",
		"`--dev` is set, so nothing is synced or kept.")
	ProcessTemporaryDirectoryKept = declare(Warn, "process.temporary_directory_kept", "error",
		"The data directory of `--dev` could not be removed.")
	ProcessMutantEnabled = declare(Warn, "process.mutant_enabled", "mutant",
		"A test build runs with a deliberate bug.")
	ProcessFaultInjectionEnabled = declare(Warn, "process.fault_injection_enabled", "address path",
		"`--faults` is set.")
	ProcessSharedByBrokers = declare(Warn, "process.shared_by_brokers", "count",
		"Several brokers run in this process, and fail with it.")
	ProcessUnauthenticatedListener = declare(Warn, "process.unauthenticated_listener", "address",
		"Other machines can reach a listener without authentication.")
	ProcessUnauthenticatedControllerListener = declare(Warn, "process.unauthenticated_controller_listener", "address",
		"Other machines can reach a controller listener without authentication.")
	ProcessUnauthenticatedMetrics = declare(Warn, "process.unauthenticated_metrics", "address",
		"Other machines can read the metrics without authentication.")
	ProcessHealthUnavailable = declare(Warn, "process.health_unavailable", "_ error",
		"The socket for `barnabas health` could not be created.")
	ProcessConsoleUnavailable = declare(Warn, "process.console_unavailable", "error",
		"The web console could not start.")
	ProcessConsoleWarning = declare(Warn, "process.console_warning", "_",
		"The web console's setup needs attention.")
	ProcessCertificateGenerated = declare(Info, "process.certificate_generated", "host days",
		"`--tls` generated a certificate for development.")
	ProcessCertificateNotRenewed = declare(Warn, "process.certificate_not_renewed", "error",
		"The generated certificate could not be renewed.")
	ProcessClientPropertiesWritten = declare(Info, "process.client_properties_written", "user path _",
		"`--tls` wrote the properties file for clients.")
	ProcessClientPropertiesNotWritten = declare(Warn, "process.client_properties_not_written", "error",
		"`--tls` could not write the properties file for clients.")
	ProcessReady = declare(Info, "process.ready", "_",
		"The brokers accept records. The fields of the startup summary are its attributes.")
	ProcessKafkaReady = declare(Info, "process.kafka_ready", "broker",
		"`--kafka-env` logs the phrases by which tools recognize that Kafka is ready.")
	ProcessBrokerKilled = declare(Warn, "process.broker_killed", "_ broker",
		"An injected fault killed a broker.")
	ProcessBrokerRestarted = declare(Info, "process.broker_restarted", "",
		"A broker that an injected fault killed is ready again.")
	ProcessBrokerFailed = declare(Error, "process.broker_failed", "broker error",
		"One of several brokers in this process has failed.")
	ProcessLogLevelChanged = declare(Info, "process.log_level_changed", "principal target new_level",
		"A client changed the level of a logger.")
	ProcessLogLinesDropped = declare(Warn, "process.log_lines_dropped", "count",
		"Lines are missing here, because stderr did not accept them in time.")
	ProcessFailed = declare(Error, "process.failed", "_ error",
		"The process exits with an error.")
	ProcessStopped = declare(Info, "process.stopped", "",
		"The process exits after a clean stop.")

	BrokerDescriptorsLow = declare(Warn, "broker.descriptors_low", "_",
		"The open file limit is too low for the configs.")
	BrokerIOUringUnavailable = declare(Warn, "broker.io_uring_unavailable", "error",
		"`disk.backend=io_uring` is not supported here, so a worker pool is used.")
	BrokerDiscovering = declare(Info, "broker.discovering", "_",
		"A new node waits for the other voters to learn the cluster ID.")
	BrokerAwaitingController = declare(Info, "broker.awaiting_controller", "",
		"A starting node looks for the active controller.")
	BrokerImpaired = declare(Warn, "broker.impaired", "state cause remedy",
		"The disk is hung, slow or full, the metadata is stale, or no controller responds.")
	BrokerHealthy = declare(Info, "broker.healthy", "",
		"The broker is no longer impaired.")
	BrokerAwaitingVoters = declare(Info, "broker.awaiting_voters", "",
		"A starting voter looks for a majority.")
	BrokerDuplicateID = declare(Warn, "broker.duplicate_id", "broker",
		"Another process is registered with this `node.id`.")
	BrokerCopyRecovered = declare(Warn, "broker.copy_recovered", "path",
		"The cluster has started on copies of its directories, and begins a new history.")
	BrokerControllerListenerUnavailable = declare(Warn, "broker.controller_listener_unavailable", "error",
		"A controller listener is missing or could not be bound, so other nodes may not reach this one.")
	BrokerMetadataNotApplied = declare(Warn, "broker.metadata_not_applied", "state",
		"The metadata contains state of another release or of Kafka that has no effect here.")
	BrokerConfigKept = declare(Warn, "broker.config_kept", "warning",
		"A config that protects records is no longer set, and keeps its earlier value.")
	BrokerLastRunCorrupt = declare(Warn, "broker.last_run_corrupt", "path",
		"The record of the previous run is corrupt, and is replaced.")
	BrokerOutageDiscounted = declare(Info, "broker.outage_discounted", "duration",
		"The time since the previous run does not yet count toward the retention.")
	BrokerQuotasConfigured = declare(Info, "broker.quotas_configured", "count",
		"Client quotas apply.")
	BrokerRestrictionIgnored = declare(Warn, "broker.restriction_ignored", "config",
		"A dynamic config that restricts access in Kafka is not enforced.")
	BrokerTopicConfigIgnored = declare(Warn, "broker.topic_config_ignored", "topic error",
		"A stored topic config is invalid.")
	BrokerTopicConfigLimited = declare(Warn, "broker.topic_config_limited", "topic error",
		"A stored topic config exceeds this broker's limit.")
	BrokerObjectStoreMissing = declare(Warn, "broker.object_store_missing", "topic",
		"A topic is tiered, but this broker has no object store.")
	BrokerDeclaredPending = declare(Warn, "broker.declared_pending", "_",
		"A topic or user that was declared at startup cannot be created yet.")
	BrokerDeclaredPartitionsDiffer = declare(Warn, "broker.declared_partitions_differ", "topic partitions declared",
		"An existing topic does not have the declared partition count.")
	BrokerDeclaredReplicasDiffer = declare(Warn, "broker.declared_replicas_differ", "topic replicas declared",
		"An existing topic does not have the declared replication factor.")
	BrokerStopping = declare(Info, "broker.stopping", "",
		"A clean stop has begun.")
)
