// Statefulset runs the StatefulSet controller of the Kubernetes release in go.mod, which is newer
// than any controller manager that conda-forge packages. It connects as $KUBECONFIG says,
// and serves a proxy for Helm at the address in its argument.
package main

import (
	"context"
	"log"
	"os"

	"k8s.io/client-go/informers"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/kubernetes/pkg/controller/statefulset"
)

func main() {
	config, err := clientcmd.BuildConfigFromFlags("", os.Getenv("KUBECONFIG"))
	if err != nil {
		log.Fatal(err)
	}
	config.QPS, config.Burst = 20, 30 // as in the controller manager
	client := kubernetes.NewForConfigOrDie(config)
	factory := informers.NewSharedInformerFactory(client, 0)
	core, apps := factory.Core().V1(), factory.Apps().V1()
	ctx := context.Background()
	controller := statefulset.NewStatefulSetController(ctx,
		core.Pods(), apps.StatefulSets(), core.PersistentVolumeClaims(), apps.ControllerRevisions(), client)
	factory.Start(ctx.Done())
	go controller.Run(ctx, 1)
	log.Fatal(serveProxy(os.Args[1], config))
}
