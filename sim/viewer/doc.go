// Package viewer is the back end of the page of "barnabas sim view" and of the playground. It records
// a run once, and then describes any instant of it. A branch is a new run of the plan with more faults.
//
// The package is importable only because those programs lie outside the directory sim. Its JSON
// messages belong to the page of the same build, and may change. Other programs should use sim.Record.
//
// # Lessons
//
// A lesson is a plan with these comments, in a file or in "Edit plan":
//
//	# Lesson: A failover
//	# Show: orders-0
//	# When: (broker \d) is elected leader
//	#   The controller elects $1.
//
// When is a regular expression for the text of an event. Its caption appears at the first match after
// the previous caption, so it does not depend on exact times.
//
// # Limits
//
//   - Each scenario has its own cluster. The viewer shows the cluster that failed, or else the
//     plan's first. A scenario cannot be branched, and a branch omits the plan's scenarios.
//   - A disaster runs on a copy of the cluster, of which the page has only the trace lines.
//   - A recording holds 600,000 events and changes. Of a longer run, the page shows the part around
//     the violation or --at. A branch may add 16 faults.
//   - Assignments and positions are what the plan's consumers and group members believe. Other
//     consumers appear only by their requests and committed offsets.
//   - The totals cover the plan's producers, but no transactions or scenarios.
//   - A client can crash only if it has nothing but producers, consumers and group members.
//     After its restart, a producer omits the batches that were in flight, a member resumes at the
//     committed offset, and a consumer without a group reads from the start.
//   - A row is drawn from the replica's offsets and leader epochs, and not from its bytes. So
//     corruption appears once the broker has found it, and the gaps of compaction once that broker
//     has compacted its own files.
//   - A plan from someone else's link is limited in size, for example to one virtual minute and 9
//     nodes. The playground stops a run after two minutes.
package viewer
