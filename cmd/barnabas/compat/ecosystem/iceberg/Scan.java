import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Properties;
import org.apache.iceberg.CatalogUtil;
import org.apache.iceberg.catalog.TableIdentifier;
import org.apache.iceberg.data.IcebergGenerics;

/** Prints the rows of the table that a connector's properties file names, as JSON. */
public class Scan {
    private static final String PREFIX = "iceberg.catalog.";

    public static void main(String[] args) throws Exception {
        var connector = new Properties();
        try (var file = Files.newBufferedReader(Path.of(args[0]))) {
            connector.load(file);
        }
        var configs = new HashMap<String, String>();
        for (var name : connector.stringPropertyNames()) {
            if (name.startsWith(PREFIX)) {
                configs.put(name.substring(PREFIX.length()), connector.getProperty(name));
            }
        }
        var table = CatalogUtil.buildIcebergCatalog("iceberg", configs, null)
            .loadTable(TableIdentifier.parse(connector.getProperty("iceberg.tables")));
        try (var rows = IcebergGenerics.read(table).build()) {
            for (var row : rows) {
                System.out.printf("{\"id\": %s, \"customer\": \"%s\"}%n", row.getField("id"), row.getField("customer"));
            }
        }
    }
}
