package architecture

import (
	"go/ast"
	"go/types"
	"path/filepath"
	"slices"
	"strings"
)

// removers lists everything in core that can remove records, and the files that may use it (rule
// S26). A new user needs a recorded decision that covers the records, or a durable replacement.
// Files without a directory are in core/storage.
var removers = map[string]string{
	// Each exported method claims an authority. TryTruncate and MarkStray need none.
	"Log.AdvanceStart": "log_retention.go quorum/snapshot_write.go replica/delete_records.go " +
		"replica/fetcher_response.go replica/tiered.go quorum/repair_startup.go",
	"Log.Reset": "quorum/format.go quorum/quorum.go quorum/recovery.go quorum/snapshot_fetch.go " +
		"replica/fetcher_response.go restore/write.go tier/leader_recovery.go",
	"Log.ResetAfter": "replica/fetcher_response.go",
	"Log.Bootstrap":  "replica/bootstrap.go restore/write.go tier/leader_recovery.go",
	"Log.Evict":      "replica/tiered.go",
	"Log.Truncate":   "large_append_recovery.go",
	"Log.Clear":      "",
	"Directory.Drop": "replica/manager.go replica/reassigned.go replica/strays.go",

	"Directory.AcceptLoss":         "replica/loss.go",
	"Directory.DiscardQuarantined": "replica/strays.go",

	// These call the guard.
	"Log.applyTruncation":   "log_truncate.go",
	"Log.restart":           "log.go log_truncate.go log_match.go",
	"logCompaction.replace": "compaction_pass.go compaction_swap.go repair_rewrite.go",
	"Directory.drop":        "directory.go quarantine_stray.go",

	// These change files.
	"Directory.removeDir": "trash.go partition_dir.go quarantine.go",
	"Directory.removeFile": "trash.go writeback.go quarantine.go compaction_write.go compaction_file_names.go " +
		"compaction_reserve.go trash_remove.go",
	"Directory.unlink": "kafka_export.go quarantine.go quarantine_copy.go quarantine_leftover.go " +
		"quarantine_unjournaled.go rebuild_old_journal.go rebuild_write.go recovery_commit_mark.go " +
		"segment_checksums_file.go",
	"Disk.Remove":   "internal/removal/removal.go",
	"File.Truncate": "internal/removal/removal.go",
}

// unguarded are the methods that take records out of a log's state, and those that replay such a
// change. Any other function must call guardRemoval before it uses one.
var unguarded = strings.Fields(`Log.truncate Log.truncateSegments Log.reset Log.bootstrap Log.advanceStart
	Log.advanceLocalStart Log.evict Log.discardSegment Log.discardReplaced partitionDir.discardFile
	partitionDir.discard Directory.removeLog logReplayer.replayBootstrap replayer.Entry replayer.CorruptEntry`)

// checkRemovals reports the code that removes records past the guard. Mutants may.
func (r *report) checkRemovals(u *unit) {
	dir, _ := relativePath(u.path)
	if dir == "core/env/envtest" {
		return
	}
	for _, file := range u.files {
		name := dir + "/" + filepath.Base(u.fset.Position(file.Package).Filename)
		for _, decl := range file.Decls {
			r.checkRemovalsIn(u, strings.TrimPrefix(strings.TrimPrefix(name, "core/storage/"), "core/"), decl)
		}
	}
}

func (r *report) checkRemovalsIn(u *unit, file string, decl ast.Decl) {
	f, isFunc := decl.(*ast.FuncDecl)
	isGuarded := isFunc && slices.Contains(unguarded, storageMethod(u.info.Defs[f.Name]))
	ast.Inspect(decl, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.IfStmt:
			call, ok := firstConjunct(n.Cond).(*ast.CallExpr)
			return !ok || selectedName(call.Fun, "mutant") != "On"
		case *ast.SelectorExpr:
			method := storageMethod(u.info.Uses[n.Sel])
			isGuarded = isGuarded || method == "Log.guardRemoval"
			if files, ok := removers[method]; ok && !slices.Contains(strings.Fields(files), file) {
				r.add(r.position(u.fset.Position(n.Pos())),
					"%s can remove records: set them aside, or list this file in removers if it has an authority (rule S26)", method)
			}
			if !isGuarded && slices.Contains(unguarded, method) {
				r.add(r.position(u.fset.Position(n.Pos())), "%s removes records: call guardRemoval first (rule S26)", method)
			}
		}
		return true
	})
}

// storageMethod returns Type.Method for a method of package storage or env, and otherwise "".
func storageMethod(o types.Object) string {
	if f, ok := o.(*types.Func); ok {
		name := strings.NewReplacer("(", "", ")", "", "*", "").Replace(f.FullName())
		for _, pkg := range []string{"/core/storage.", "/core/env."} {
			if method, ok := strings.CutPrefix(name, module+pkg); ok {
				return method
			}
		}
	}
	return ""
}
