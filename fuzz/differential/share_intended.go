package main

import (
	"fmt"
	"slices"
	"strings"
)

// omittedSuffix marks the described offsets of a partition that AlterShareGroupOffsets has omitted.
const omittedSuffix = " omitted"

func init() {
	intendedDifferences = append(intendedDifferences, intendedDifference{
		name: "ShareGroupHeartbeat of a member whose group does not exist",
		matches: func(d difference) bool {
			return strings.HasPrefix(d.step, "heartbeat ") && shareCodeDiffers(d, "GROUP_ID_NOT_FOUND", "UNKNOWN_MEMBER_ID")
		},
	}, intendedDifference{
		name: "Acknowledgement in a share partition that the leader has not loaded",
		matches: func(d difference) bool {
			return strings.Contains(d.kafka, "unloaded ack ") &&
				shareCodeDiffers(d, "UNKNOWN_TOPIC_OR_PARTITION", "INVALID_RECORD_STATE")
		},
	}, intendedDifference{
		name: "Start offset in DescribeShareGroupOffsets",
		matches: func(d difference) bool {
			return d.workload == "share" && strings.HasPrefix(d.step, "describe-offsets ") && kafkaStartTrails(d)
		},
	}, intendedDifference{
		name: "AlterShareGroupOffsets omits a partition of a topic that is new to the group",
		matches: func(d difference) bool {
			kafka, _ := d.lines()
			i := slices.IndexFunc(kafka, func(line string) bool {
				return strings.Contains(line, " start=0 ") && strings.HasSuffix(line, omittedSuffix)
			})
			if i < 0 || strings.Contains(d.barnabas, omittedSuffix) {
				return false
			}
			d.kafka = strings.Trim(strings.Replace(d.kafka, kafka[i], "", 1), "\n")
			return d.kafka == d.barnabas || kafkaStartTrails(d)
		},
	}, intendedDifference{
		name: "Locks in a forgotten partition when the share session closes",
		matches: func(d difference) bool {
			kafka, _ := d.lines()
			return shareCodeDiffers(d, "NONE", "INVALID_RECORD_STATE") &&
				!slices.ContainsFunc(kafka, func(line string) bool { return !strings.HasPrefix(line, "forgotten partition: ") })
		},
		diverges: true,
	})
}

// shareCodeDiffers reports whether a step of the share workload differs only in that lines end with
// one error code on Kafka and with the other on Barnabas.
func shareCodeDiffers(d difference, kafkaCode, barnabasCode string) bool {
	kafka, barnabas := d.lines()
	return d.workload == "share" && len(kafka) > 0 && slices.EqualFunc(kafka, barnabas, func(k, b string) bool {
		rest, found := strings.CutSuffix(k, kafkaCode)
		return found && b == rest+barnabasCode
	})
}

// kafkaStartTrails reports whether Barnabas has the exact start offset in each line that differs,
// and Kafka has an older one with the same lag, or none before the first acknowledgement.
func kafkaStartTrails(d difference) bool {
	kafka, barnabas := d.lines()
	for _, line := range barnabas {
		var partition, start, lag, first int
		var code string
		_, err := fmt.Sscanf(line, shareOffsetsFormat, &partition, &code, &start, &lag, &first)
		if line != "" && (err != nil || code != "NONE" || start != first) {
			return false
		}
		for older := range start {
			text := fmt.Sprintf(shareOffsetsFormat, partition, code, older, lag, first)
			kafka = slices.DeleteFunc(kafka, func(k string) bool { return k == text })
		}
	}
	return strings.Join(kafka, "") == ""
}
