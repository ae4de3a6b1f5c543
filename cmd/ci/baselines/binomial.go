package main

import "math"

// falseAlarmRate is the highest probability with which one check fails although its share is met.
const falseAlarmRate = 0.001

// isBelowShare reports whether so few hits among independent seeds show that the share of all seeds
// is below the percentage. It is an exact binomial test, so its margin narrows as the sample grows.
// A sample without any hit is always below.
func isBelowShare(hits, seeds, percent int) bool {
	if hits == 0 {
		return true
	}
	if 100*hits >= percent*seeds {
		return false
	}
	share, tail := float64(percent)/100, 0.0
	for k := range hits + 1 {
		logChoices := logFactorial(seeds) - logFactorial(k) - logFactorial(seeds-k)
		tail += math.Exp(logChoices + float64(k)*math.Log(share) + float64(seeds-k)*math.Log(1-share))
	}
	return tail < falseAlarmRate
}

func logFactorial(n int) float64 {
	result, _ := math.Lgamma(float64(n + 1))
	return result
}
