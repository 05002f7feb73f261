import java.io.FileOutputStream;
import java.io.PrintStream;
import java.math.BigDecimal;
import java.sql.*;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Checks the JDBC driver, and prints the rows of a query. The arguments are those of clients.py. */
public class JdbcClient {
    public static void main(String[] args) throws Exception {
        var url = "jdbc:postgresql://localhost:" + args[0] + "/cluster?gssEncMode=disable&sslmode=verify-full&sslrootcert=" + args[2];
        var connection = DriverManager.getConnection(url, "any", args[1]);
        same(true, connection.getWarnings().getMessage().contains("UTC, not Europe/Berlin"));
        same("public", connection.getSchema());

        try (var local = DriverManager.getConnection(url.replace("/cluster?", "/postgresql?"), "any", args[1])) {
            var late = local.prepareStatement("SELECT (TIMESTAMPTZ '2026-01-31 23:30:00+00')::date, CAST(? AS timestamptz)::text");
            late.setTimestamp(1, Timestamp.valueOf("2026-07-01 00:30:00"));
            same(List.of("2026-02-01,2026-07-01 00:30:00+02"), rows(late.executeQuery(), 1, 2));
        }

        var catalog = connection.getMetaData();
        same(List.of("big_sales,TABLE", "cities,VIEW"), rows(catalog.getTables(null, null, "%", new String[] {"TABLE", "VIEW"}), 3, 4));
        same(List.of("id,int4,10,0", "city,text,2147483647,0", "price,numeric,10,2", "sold,date,13,0"),
            rows(catalog.getColumns(null, "public", "big\\_sales", "%"), 4, 6, 7, 9));
        same(List.of("information_schema", "pg_catalog", "public"), rows(catalog.getSchemas(), 1));
        same(List.of(), rows(catalog.getPrimaryKeys(null, "public", "big_sales"), 1));
        same(List.of(), rows(catalog.getImportedKeys(null, "public", "big_sales"), 1));
        same(List.of(), rows(catalog.getIndexInfo(null, "public", "big_sales", false, false), 1));
        same(true, rows(catalog.getTypeInfo(), 1).contains("int4"));

        var statement = connection.createStatement();
        same(List.of("{1,2},1 days"), rows(statement.executeQuery("SELECT [1, 2], INTERVAL 1 DAY"), 1, 2).stream()
            .map(row -> row.replaceAll("0 years 0 mons | 0 hours.*", "")).toList());
        var running = CompletableFuture.supplyAsync(() -> {
            try {
                return "no error: " + statement.execute(args[4]);
            } catch (SQLException e) {
                return e.getSQLState();
            }
        });
        try (var pipe = new FileOutputStream(args[4].split("'")[1])) {
            statement.cancel();
            same("57014", running.get());
        }

        var dated = connection.prepareStatement("SELECT id FROM big_sales WHERE sold >= ? AND sold::TIMESTAMP < ? AND price < ?");
        dated.setDate(1, Date.valueOf("2026-01-03"));
        dated.setTimestamp(2, Timestamp.valueOf("2026-01-04 00:30:00"));
        dated.setBigDecimal(3, new BigDecimal("3.250001"));
        same(List.of("3"), rows(dated.executeQuery(), 1));

        // The driver adds +01 to both values. Only a type with a zone may apply it.
        for (var type : List.of("TIMESTAMP_NS", "TIMESTAMPTZ")) {
            var timed = connection.prepareStatement("SELECT id FROM big_sales WHERE sold::" + type + " BETWEEN ? AND ? ORDER BY id");
            timed.setDate(1, Date.valueOf("2026-01-03"));
            timed.setTimestamp(2, Timestamp.valueOf("2026-01-04 00:30:00"));
            same(type.equals("TIMESTAMPTZ") ? List.of("2") : List.of("2", "3"), rows(timed.executeQuery(), 1));
        }

        // With a fetch size the driver reads a portal in steps. From the fifth run on, it prepares the statement and asks for binary.
        connection.setAutoCommit(false);
        var query = connection.prepareStatement(args[3]);
        query.setFetchSize(1);
        query.setInt(1, 1);
        query.setString(2, "x'; --");
        var first = rows(query.executeQuery(), 1, 2, 3, 4);
        for (var run = 0; run < 7; run++) {
            same(first, rows(query.executeQuery(), 1, 2, 3, 4));
        }

        connection.commit();
        first.forEach(new PrintStream(System.out, true, "UTF-8")::println);
    }

    static List<String> rows(ResultSet result, int... columns) throws SQLException {
        var rows = new ArrayList<String>();
        while (result.next()) {
            var cells = new ArrayList<String>();
            for (var column : columns) {
                cells.add(String.valueOf(result.getObject(column)));
            }

            rows.add(String.join(",", cells));
        }

        return rows;
    }

    static void same(Object expected, Object actual) {
        if (!expected.equals(actual)) {
            throw new AssertionError("Expected " + expected + ", but got " + actual);
        }
    }
}
