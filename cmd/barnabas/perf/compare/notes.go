//go:build linux

package main

import (
	"fmt"
	"slices"
	"strings"
)

// formatBusy returns a warning if the machine was not idle.
func formatBusy(rows []row) string {
	busy := slices.DeleteFunc(slices.Clone(rows), func(r row) bool { return !r.wasBusy() })
	if len(busy) == 0 {
		return ""
	}
	most := func(m metric) string { return formatNumber(spreadOf(busy, m).high) }
	return fmt.Sprintf("**The machine was not idle in %d of %d measurements.** Others used up to %s cores and %s MB/s of the disks, "+
		"and the host took up to %s%% of the CPU.\n\n", len(busy), len(rows),
		formatNumber(max(spreadOf(busy, otherCores).high, spreadOf(busy, pauseCores).high)), most(otherMegabytes), most(stealPercent))
}

func formatDevice(rows []row) string {
	device := find(rows, deviceLoad, "")
	if len(device) == 0 {
		return ""
	}
	text := fmt.Sprintf("The device (fio) writes %s MB/s, reads %s MB/s, and completes %s synced 4 KiB writes per second.\n",
		formatCell(device, megabytes), formatCell(device, readMegabytes), formatCell(device, syncs))
	if first := device[0]; first.Machine != "" { // older files lack the rest
		text += fmt.Sprintf("Cached writes cost %s CPU s/GB after a pause, and %s into memory that was just freed.\n%s, congestion control %s.\n",
			formatCell(device, cachedWrites), formatCell(device, cachedRewrites), first.Machine, first.Congestion)
	}
	return text
}

// formatWarmups lists the time of each warm-up, and says which ones ended at the cap.
func formatWarmups(rows []row, brokers int) string {
	var parts []string
	for _, system := range withBefore(systems) {
		var rounds []string
		for _, r := range find(rows, warmupLoad(brokers), system) {
			text := fmt.Sprintf("%.0f s", r.Values[seconds])
			if r.Error != "" {
				text = "failed"
			} else if r.Values[capped] > 0 {
				text += fmt.Sprintf(" (capped, JIT at %.0f%%)", r.Values[jitPercent])
			}
			rounds = append(rounds, text)
		}
		if len(rounds) > 0 {
			parts = append(parts, system+" "+strings.Join(rounds, ", "))
		}
	}
	if len(parts) == 0 {
		return ""
	}
	return fmt.Sprintf("Warm-up of %s: %s.\n", countBrokers(brokers), strings.Join(parts, "; "))
}

// formatJIT says how far from warm the JVMs were during the measurements.
func formatJIT(rows []row) (text string) {
	measured := slices.DeleteFunc(slices.Clone(rows), func(r row) bool { return r.Column != kafka || r.Values[megabytes] == 0 })
	if share := spreadOf(measured, jitPercent); share.n > 0 {
		text = fmt.Sprintf("During the loads, the JIT compilers took a median of %v percent of Kafka's CPU.\n", share)
	}
	if share := spreadOf(rows, clientJITPercent); share.n > 0 {
		text += fmt.Sprintf("In the Java producer, they took %v percent.\n", share)
	}
	return text
}
