using System.Text.Json;
using System.Text.Json.Nodes;
using Cluster.Data;
using Cluster.Formats;
using Cluster.Silo.Data.Jobs;
using Cluster.Silo.Migrations;
using Cluster.Silo.Storage;

namespace Cluster.Tests.Migrations;

public sealed class JobFilesMigrationTests
{
    /// <summary>The files of a running job, as 0.5.0 stored them.</summary>
    private const string Files = """
        [{"Path":"/data/a.csv.gz","Length":4949,"ModifiedTicks":-639347503943363885,
        "Format":{"CodePage":65001,"MarkBytes":0,"IsGzip":true,"CanSplit":false,"LooksUtf8":false,
        "IsZstd":false,"IsWorkbook":false,"Sheet":null},
        "Fingerprint":4901315058907812595,"Sources":1,"IsParquet":false,"Version":null},
        {"Path":"/data/openpyxl.xlsx","Length":5485,"ModifiedTicks":-639347503943278047,
        "Format":{"CodePage":65001,"MarkBytes":0,"IsGzip":true,"CanSplit":false,"LooksUtf8":false,
        "IsZstd":false,"IsWorkbook":true,"Sheet":null},
        "Fingerprint":-598295946251572893,"Sources":1,"IsParquet":false,"Version":null},
        {"Path":"/data/plain.csv","Length":12900,"ModifiedTicks":639347503943323885,"Format":null,
        "Fingerprint":4916323116723897668,"Sources":1,"IsParquet":false,"Version":null},
        {"Path":"/data/sales.csv.zst","Length":3714,"ModifiedTicks":-639347503943280226,
        "Format":{"CodePage":65001,"MarkBytes":0,"IsGzip":true,"CanSplit":false,"LooksUtf8":false,
        "IsZstd":true,"IsWorkbook":false,"Sheet":null},
        "Fingerprint":1951117372692921278,"Sources":1,"IsParquet":false,"Version":null},
        {"Path":"/data/wide.csv","Length":25802,"ModifiedTicks":-639347503943458897,
        "Format":{"CodePage":1200,"MarkBytes":2,"IsGzip":false,"CanSplit":true,"LooksUtf8":false,
        "IsZstd":false,"IsWorkbook":false,"Sheet":null},
        "Fingerprint":-2448632808839468104,"Sources":1,"IsParquet":false,"Version":null}]
        """;

    [Fact]
    public void Files_OfARunningJob_KeepTheirFormatsAndTimes()
    {
        var spec = JobSpecs.Of(new WordCountOptions { Paths = ["/data"] });
        var record = new JobRecord { Spec = spec, State = JobState.Running, Epoch = 1, SubmittedAt = default };
        var job = JsonSerializer.SerializeToNode(record)!;
        job["Files"] = JsonNode.Parse(Files);
        var document = new StoredDocument { Json = job.ToJsonString() };

        var read = JobRecord.Read(document)!;

        var packed = TextFormat.Plain with { CanSplit = false };
        Assert.Equal(
            [
                packed with { Container = TextContainer.Gzip },
                packed with { Container = TextContainer.Workbook },
                TextFormat.Plain,
                packed with { Container = TextContainer.Zstd },
                TextFormat.Plain with { CodePage = 1200, MarkBytes = 2 },
            ],
            read.Files!.Select(file => file.Format));
        Assert.Equal(639347503943363885, read.Files![0].ModifiedTicks);
        read.WriteTo(document);
        Assert.Same(document.Json, JobFilesMigration.Apply(document.Json!));
        Assert.Equal(read.Files, JobRecord.Read(document)!.Files);
    }
}
