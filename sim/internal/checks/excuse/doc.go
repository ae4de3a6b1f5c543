// Package excuse decides whether a fault explains an error, a delay or an ISR change.
//
// Faults record causes in a [Table] when they take effect. [Availability] derives from them
// which services must be available, and rules.go declares which of a broker's own faults excuse its
// errors. The table also counts how often each check could have failed, so that a check cannot be
// disabled unnoticed.
//
// Safety checks take no excuses: no [Check] exists for them, and they can only call [Table.Count].
//
// # Availability
//
// [Availability] is the model that says whether a partition, a coordinator or the controller
// must serve, and if not, what blocks it. Progress checks ask it instead of interpreting faults.
//
// Its inputs are plain data: the causes that faults record, the committed metadata,
// and which nodes follow the active controller. It calls no broker code.
//
// Each question names the nodes and links that a service depends on, and only a fault there blocks
// it. The other voters matter only to a node that has lost contact with the controller. Every
// question is about a period that ends now.
//
// The services, and what each needs:
//
//   - reading committed records: the leader, and the client's connection to it.
//   - writing: also the ISR, its links to the leader, and between two attempts the brokers that the
//     client may ask for metadata.
//   - returning to min.insync.replicas: the leader, the controller, and only as many caught-up
//     followers as that takes.
//   - keeping a leadership: the leader's process, disk space and log, a heartbeat per session
//     timeout, and followers by rule S30.
//   - staying in the ISR: the follower and its heartbeats; at the moment when the leader requests a
//     removal, also the leader and the link between them.
//   - a coordinator: the replicas of its partition, and the controller.
//   - the controller: the active controller and the link to it; the other voters only while contact
//     with it is lost.
package excuse
