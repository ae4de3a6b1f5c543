package faults

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"strconv"

	"barnabas/net/fault"
)

// handleTopics adds the routes with which a test sets up and aims its faults. Unlike a Kafka
// client's requests, they neither trigger request faults nor wait for a paused broker.
func handleTopics(mux *http.ServeMux, machines *fault.Machines) {
	mux.HandleFunc("POST /topics", func(w http.ResponseWriter, r *http.Request) {
		request := struct {
			Topic      string            `json:"topic"`
			Partitions int32             `json:"partitions"`
			Replicas   int16             `json:"replication_factor"`
			Configs    map[string]string `json:"configs"`
		}{Partitions: -1, Replicas: -1}
		decoder := json.NewDecoder(r.Body)
		decoder.DisallowUnknownFields()
		if err := decoder.Decode(&request); err != nil {
			respondError(w, http.StatusBadRequest,
				fmt.Sprintf(`invalid body, want JSON such as {"topic": "orders", "partitions": 3}: %v`, err))
			return
		}
		if err := machines.CreateTopic(request.Topic, request.Partitions, request.Replicas, request.Configs); err != nil {
			respondError(w, http.StatusBadRequest, err.Error())
			return
		}
		respond(w, http.StatusOK, map[string]string{"topic": request.Topic})
	})
	mux.HandleFunc("GET /leader", func(w http.ResponseWriter, r *http.Request) {
		topic := r.FormValue("topic")
		partition, err := strconv.ParseInt(cmp.Or(r.FormValue("partition"), "0"), 10, 32)
		if err != nil || topic == "" {
			respondError(w, http.StatusBadRequest, "invalid query, want one such as topic=orders&partition=0")
			return
		}
		leader, err := machines.Leader(topic, int32(partition))
		if err != nil {
			respondError(w, http.StatusBadRequest, err.Error())
			return
		}
		respond(w, http.StatusOK, map[string]int32{"broker": leader})
	})
}
