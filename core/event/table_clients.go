package event

// The events of connections, authentication and requests.
var (
	NetworkHostUnresolved = declare(Warn, "network.host_unresolved", "error",
		"The host name of a listener does not resolve yet.")
	NetworkOverrideUnresolved = declare(Warn, "network.override_unresolved", "error",
		"A host name in `max.connections.per.ip.overrides` or in a connection quota does not resolve.")
	NetworkPeerRelayed = declare(Warn, "network.peer_relayed", "broker address relay",
		"The link to a broker has failed, and another broker relays requests to it.")
	NetworkPeerFailing = declare(Warn, "network.peer_failing", "client_id broker address _ error",
		"Requests to another node have failed for ten seconds or more. Its address is resolved and dialed again.")
	NetworkPeerTooOld = declare(Error, "network.peer_too_old", "broker error",
		"Another node runs a release before 0.9. This node does not follow it, or the controller keeps it fenced.")
	NetworkAcceptError = declare(Warn, "network.accept_error", "address error",
		"A listener cannot accept connections.")
	NetworkAddressLimitReached = declare(Warn, "network.address_limit_reached", "limit address",
		"A connection is rejected because of `max.connections.per.ip`.")
	NetworkConnectionQuotaReached = declare(Warn, "network.connection_quota_reached", "limit address",
		"A connection is rejected because of the quota `connection_creation_rate` of its address.")
	NetworkConnectionRejected = declare(Warn, "network.connection_rejected", "reason",
		"A connection is rejected because a connection limit is reached.")
	NetworkConnectionEvicted = declare(Warn, "network.connection_evicted", "reason",
		"An unauthenticated connection is closed to admit a new one.")
	NetworkConnectionsDelayed = declare(Warn, "network.connections_delayed", "limit",
		"New connections wait because of `max.connection.creation.rate`.")
	NetworkConnectionStalled = declare(Warn, "network.connection_stalled", "address error bytes",
		"A connection is closed because its incomplete request holds memory that others need.")
	NetworkSlowClients = declare(Warn, "network.slow_clients", "bytes limit connections address",
		"Fetches are limited, because clients read their responses slowly.")
	NetworkHandshakeError = declare(Warn, "network.handshake_error", "address listener_address reason",
		"A TLS handshake did not complete.")
	NetworkConnectionRefused = declare(Warn, "network.connection_refused", "address error",
		"A connection is closed because of its certificate or an invalid frame length.")
	NetworkConnectionClosed = declare(Warn, "network.connection_closed", "address reason",
		"A connection is closed because of an invalid request, an error or a limit.")

	SecurityRequestDenied = declare(Warn, "security.request_denied", "principal address operation resource name request",
		"Audit log: a request was not authorized.")
	SecurityAdminChange = declare(Info, "security.admin_change", "principal address request resource name change result",
		"Audit log: an administrative change was made or has failed.")
	SecurityLoginFailed = declare(Warn, "security.login_failed", "user address mechanism reason",
		"Audit log: an authentication failed.")
	SecurityDryRunDenial = declare(Warn, "security.dry_run_denial", "principal address operation resource",
		"Under `authorizer.trial`, the ACLs would deny an action.")
	SecurityDryRunLimit = declare(Warn, "security.dry_run_limit", "limit",
		"Further denials under `authorizer.trial` are not logged for an hour.")
	SecurityPlaintextCredential = declare(Warn, "security.plaintext_credential", "address user",
		"A SCRAM credential arrived over an unencrypted connection.")
	SecurityListenerWarning = declare(Warn, "security.listener_warning", "listener _",
		"The TLS, OAuth or Kerberos setup of a listener needs attention.")
	SecurityCertificateReloaded = declare(Info, "security.certificate_reloaded", "listener expires",
		"A listener reloaded its key and trust stores.")
	SecurityCertificateNotReloaded = declare(Warn, "security.certificate_not_reloaded", "listener error",
		"Changed stores cannot be loaded, so a listener keeps the previous ones.")
	SecurityListenerSuspended = declare(Error, "security.listener_suspended", "listener error",
		"A listener rejects connections until its changed TLS configs can be loaded.")
	SecurityCertificateExpiring = declare(Warn, "security.certificate_expiring", "listener days",
		"The certificate of a listener expires within 30 days.")
	SecurityCertificateExpired = declare(Error, "security.certificate_expired", "listener expires",
		"The certificate of a listener has expired.")
	SecurityAdvertisedHostNotCovered = declare(Warn, "security.advertised_host_not_covered", "listener address error",
		"The certificate does not cover the advertised host.")
	SecurityControllerHostNotCovered = declare(Warn, "security.controller_host_not_covered", "address error",
		"The certificate does not cover the host of the controller address.")
	SecurityJWKSLoaded = declare(Info, "security.jwks_loaded", "count source",
		"The keys for OAuth tokens were loaded.")
	SecurityJWKSNotLoaded = declare(Warn, "security.jwks_not_loaded", "count error",
		"The keys for OAuth tokens could not be refreshed, so the previous ones stay in use.")
	SecurityJWKSWarning = declare(Warn, "security.jwks_warning", "_",
		"A key for OAuth tokens is not usable.")

	APIRequest = declare(Debug, "api.request", "api version address principal client_id",
		"A request arrived on a client listener.")
	APIRequestRejected = declare(Warn, "api.request_rejected", "api address error",
		"A request was rejected with an error code that does not reveal the remedy.")
	APIClientStateLimit = declare(Warn, "api.client_state_limit", "error",
		"New groups, transactional IDs, producers or sessions are rejected at client.state.max.bytes.")
	APIInternalTopicUnavailable = declare(Warn, "api.internal_topic_unavailable", "_ topic code reason",
		"An internal topic cannot be created, so groups or transactions are unavailable.")
)
