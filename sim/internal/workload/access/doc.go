// Package access holds the workloads that test authentication and authorization. Each pairs a user
// with an administrator, and the two take turns, so the user's permissions are known at every step.
//
//   - The ACL user (acl_user*.go) produces and fetches while the administrator changes its ACLs.
//   - The SASL user (sasl_user*.go) authenticates and reauthenticates while the administrator
//     changes and deletes its SCRAM credentials.
//
// Package workload describes how to write a workload.
package access
