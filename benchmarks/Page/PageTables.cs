namespace Cluster.Benchmarks.Page;

/// <summary>The tables of the performance page. <c>benchmarks/measure</c> prepares what their commands need in <c>artifacts</c>.</summary>
internal static class PageTables
{
    private const string Transfers = "transactions --seconds 1 --warm-up 12";

    public static PageTable[] All { get; } =
    [
        new("locks", "a second", ["rate"], "locks --seconds 1 --warm-up 4"),
        new("registers", "operations a second", ["rate"],
            "registers --settle 25 --warm-up 2 --only strong \"eventual read\" \"in-silo weak\""),
        new("many-registers", "", ["time", "overhead", "disk"], "register-size") { Workloads = "^(?!with)" },
        new("variants", "a second", ["rate"],
            "locks --only own alone --peers none --tls artifacts/certificates",
            "registers --settle 25 --warm-up 2 --only strong --peers none --beside Cluster__Silo__Links=false")
        { Layout = PageLayout.Variants },
        new("transfers", "a second", ["rate"],
            $"{Transfers} --only uniform --peers memory,twophase",
            $"{Transfers} --only uniform --peers redis,postgres --kinds calls",
            $"{Transfers} --only skewed alone"),
        new("sagas", "", ["rate", "cost"], "sagas"),
        new("distance", "round trips", ["round trips"], "distance") { Layout = PageLayout.Variants },
        new("wordcount", "seconds", ["time"], "wordcount", "wordcount --different --mb 98"),
        new("pipelines", "seconds", ["time"], "pipelines"),
        new("workers", "time, processor", ["time", "processor"], "workers") { Layout = PageLayout.Variants },
        new("sql", "seconds", ["time"], "sql --rows 7 --formats parquet", "sql --rows 70 --formats parquet --only top --warm-up 15"),
        new("statements", "milliseconds", ["time"], "statements --tool artifacts/tool/cluster"),
        new("spark", "", ["time", "memory"], "spark", "streams --only sql"),
        new("stores", "seconds", ["time"], "stores") { Layout = PageLayout.Variants },
        new("merge", "", ["time", "memory"], "merge"),
        new("streams", "million events a processor second", ["rate"], "streams --only throughput --events 50"),
        new("epochs", "", ["epoch", "memory", "after a kill"], "streams --only recovery", "streams --only sql-epochs")
        { Layout = PageLayout.Measures },
        new("delays", "", ["p50", "p99", "snapshot"], "streams --only latency", "streams --only mirror-view --runs 3")
        { Layout = PageLayout.Measures },
        new("copies", "a second", ["rate"], "streams --only mirror"),
        new("copy-writes", "", ["changed", "written", "factor", "commit interval"], "streams --only mirror-writes")
        { Layout = PageLayout.Measures },
        new("training", "processor seconds", ["processor"],
            Train("least squares", "logistic regression", "logistic regression, 10 classes", "SVC", "SVC, 26 classes", "KMeans", "PCA",
                "PCA, wide"),
            $"{Train("tree", "regression tree", "forest", "forest, 256 bins")} --scale 0.1",
            $"{Train("logistic regression, 10 classes", "PCA, wide")} --scale 0.1"),
        new("boosting", "", ["processor", "memory", "score"], Train("boosting")),
        new("text", "", ["processor", "memory"], $"{Train("text, naive Bayes", "text, logistic regression")} --scale 0.3"),
        new("files", "processor seconds", ["processor"], "learning --from-file", "learning --predict --scale 0.5"),
        new("graphs", "", ["processor", "memory"], "graphs --graphx artifacts/peers/bin/python"),
        new("scale", "", ["gain", "busiest silo", "all silos", "messages", "syncs"],
            "scale --warm-ups 2 --only locks writes reads transfers table sums join boosting stream pagerank words "
            + "--plot docs/images/scale.svg",
            "scale --warm-ups 2 --only short-sums")
        { Layout = PageLayout.Measures },
        new("small-jobs", "seconds", ["time"], "scale --size 0.001 --default-splits --only table join boosting pagerank stream words")
        { Layout = PageLayout.Variants },
        new("failover", "seconds", ["time"], "failover") { Layout = PageLayout.Variants },
        new("overload", "a second", ["1×", "10×", "100×", "share of best", "refused", "unknown"], "overload --seconds 4")
        { Layout = PageLayout.Measures },
        new("breadth", "milliseconds", ["time"], "breadth --tool artifacts/tool/cluster") { Layout = PageLayout.Variants },
        new("idle", "percent of a processor", ["processor"], "idle") { Layout = PageLayout.Variants },
        new("soak", "", ["memory", "logs", "database", "store", "failures"], "soak --minutes 30")
        { Layout = PageLayout.Measures, Workloads = " (1|10|20|30)$" },
        new("expiry", "", ["keys seen", "keys kept", "memory"], "streams --only expiry")
        { Layout = PageLayout.Measures, Workloads = " (1|5|10)$" },
        new("start", "", ["time"], "start --tool artifacts/tool/cluster") { Layout = PageLayout.Measures },
    ];

    private static string Train(params string[] tasks) => $"learning {string.Join(' ', tasks.Select(task => $"--only \"{task}\""))}";
}
