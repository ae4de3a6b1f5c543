import io.streamthoughts.jikkou.core.JikkouApi;
import io.streamthoughts.jikkou.core.ReconciliationContext;
import io.streamthoughts.jikkou.core.ReconciliationMode;
import io.streamthoughts.jikkou.core.extension.ClassExtensionAliasesGenerator;
import io.streamthoughts.jikkou.core.extension.DefaultExtensionDescriptorFactory;
import io.streamthoughts.jikkou.core.extension.DefaultExtensionFactory;
import io.streamthoughts.jikkou.core.extension.DefaultExtensionRegistry;
import io.streamthoughts.jikkou.core.io.Jackson;
import io.streamthoughts.jikkou.core.io.ResourceLoader;
import io.streamthoughts.jikkou.core.io.reader.ResourceReaderFactory;
import io.streamthoughts.jikkou.core.resource.DefaultResourceRegistry;
import io.streamthoughts.jikkou.runtime.JikkouConfig;
import io.streamthoughts.jikkou.runtime.JikkouContext;
import java.util.List;
import java.util.Map;

/**
 * Applies files of resources with Jikkou's library, because Maven Central lacks its command. It
 * prints the status and the description of each result.
 *
 * <p>Usage: Apply HOST:PORT FILE...
 */
public class Apply {
    public static void main(String[] args) {
        var config = JikkouConfig.create(Map.of("kafka.client.bootstrap.servers", args[0]), false);
        var registry = new DefaultExtensionRegistry(new DefaultExtensionDescriptorFactory(), new ClassExtensionAliasesGenerator());
        var context = new JikkouContext(config, new DefaultExtensionFactory(registry, config), new DefaultResourceRegistry());
        try (JikkouApi api = context.createApi()) {
            var loader = new ResourceLoader(new ResourceReaderFactory(Jackson.YAML_OBJECT_MAPPER));
            var options = ReconciliationContext.builder().dryRun(false).build();
            for (String file : List.of(args).subList(1, args.length)) { // this release fails on mixed kinds
                for (var result : api.reconcile(loader.load(List.of(file)), ReconciliationMode.FULL, options).results()) {
                    System.out.println("result " + result.status() + " " + result.description().textual() + " " + result.errors());
                }
            }
        }
        System.exit(0);
    }
}
