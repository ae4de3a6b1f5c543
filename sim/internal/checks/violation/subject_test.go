package violation

import "testing"

func TestAMessageHasTheSubjectOfItsArguments(t *testing.T) {
	var table Subjects
	inner := table.Sprintf("%s-%d has offset %d, but lacks offset %d", Topic("orders"), Index(2), 9, Offset(0))
	outer := table.Sprintf("broker %d and broker %d: %s", Node(3), Node(1), inner)
	if want := "broker 3 and broker 1: orders-2 has offset 9, but lacks offset 0"; outer != want {
		t.Errorf("text: got %q, want %q", outer, want)
	}
	want := Subject{Partition: "orders-2", HasOffset: true, Group: "billing", Node: 3}
	if got := table.Of(table.About(Subject{Group: "billing"}, outer)); got != want {
		t.Errorf("subject: got %+v, want %+v", got, want)
	}
	if got := table.Of(table.Sprintf("broker %d lacks offset %d of %s", 1, 2, "orders-0")); got != (Subject{}) {
		t.Errorf("subject without marks: got %+v, want none", got)
	}
}
