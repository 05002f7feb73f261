using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using Cluster.Cli.Files;
using Cluster.Cli.Graphs;
using Cluster.Cli.Learning;
using Cluster.Cli.Schedules;
using Cluster.Data;
using Cluster.Files;
using Cluster.Learning;
using Cluster.LocalHosting.Control;
using Cluster.Locks;
using Cluster.Registers;
using Cluster.Sagas;
using Cluster.Schedules;
using Cluster.Shared;
using Cluster.Sql;
using Cluster.Streams;
using Cluster.Transactions;

namespace Cluster.Cli.Json;

/// <summary>The CLI's JSON format: camel case, enums by name, and minimal escaping.</summary>
[JsonSerializable(typeof(ActionDocument))]
[JsonSerializable(typeof(BackupDocument))]
[JsonSerializable(typeof(IReadOnlyList<StoredBackupDocument>))]
[JsonSerializable(typeof(RestoredTableDocument))]
[JsonSerializable(typeof(RestoreDocument))]
[JsonSerializable(typeof(RecoverDocument))]
[JsonSerializable(typeof(CertificatesDocument))]
[JsonSerializable(typeof(DownDocument))]
[JsonSerializable(typeof(ErrorDocument))]
[JsonSerializable(typeof(IReadOnlyList<FileEntry>))]
[JsonSerializable(typeof(IReadOnlyList<StoreInfo>))]
[JsonSerializable(typeof(IReadOnlyList<Transfer>))]
[JsonSerializable(typeof(FitDocument))]
[JsonSerializable(typeof(GraphDocument))]
[JsonSerializable(typeof(UnsupervisedDocument))]
[JsonSerializable(typeof(IReadOnlyList<JobDocument>))]
[JsonSerializable(typeof(JobDocument))]
[JsonSerializable(typeof(BrokenLock))]
[JsonSerializable(typeof(IReadOnlyList<BrokenLock>))]
[JsonSerializable(typeof(LockInUse))]
[JsonSerializable(typeof(IReadOnlyList<LockInUse>))]
[JsonSerializable(typeof(LogLine))]
[JsonSerializable(typeof(IReadOnlyList<LogLine>))]
[JsonSerializable(typeof(ModelPrediction))]
[JsonSerializable(typeof(PredictionFile))]
[JsonSerializable(typeof(PublishedModel))]
[JsonSerializable(typeof(ScoreDocument))]
[JsonSerializable(typeof(IReadOnlyList<PublishedModel>))]
[JsonSerializable(typeof(RegisterAdviceDocument))]
[JsonSerializable(typeof(RegisterRead))]
[JsonSerializable(typeof(RegisterEvent))]
[JsonSerializable(typeof(RegisterLeased))]
[JsonSerializable(typeof(RegisterInUse))]
[JsonSerializable(typeof(IReadOnlyList<RegisterInUse>))]
[JsonSerializable(typeof(RegisterWritten))]
[JsonSerializable(typeof(IReadOnlyList<ResourceStatus>))]
[JsonSerializable(typeof(ResourceStatus))]
[JsonSerializable(typeof(IReadOnlyList<SagaKind>))]
[JsonSerializable(typeof(SagaBulkResult))]
[JsonSerializable(typeof(ScheduleChangeDocument))]
[JsonSerializable(typeof(IReadOnlyList<ScheduleStatus>))]
[JsonSerializable(typeof(Sagas.SagaPurgeDocument))]
[JsonSerializable(typeof(SagaStatus))]
[JsonSerializable(typeof(IReadOnlyList<SagaStatus>))]
[JsonSerializable(typeof(IReadOnlyList<SagaStepRun>))]
[JsonSerializable(typeof(SortedDictionary<string, string>))]
[JsonSerializable(typeof(SqlStatementResult))]
[JsonSerializable(typeof(IReadOnlyList<SqlTableInfo>))]
[JsonSerializable(typeof(StatusDocument))]
[JsonSerializable(typeof(StreamStatus))]
[JsonSerializable(typeof(DeadLetter))]
[JsonSerializable(typeof(IReadOnlyList<StreamStatus>))]
[JsonSerializable(typeof(TransactionSeen))]
[JsonSerializable(typeof(IReadOnlyList<TransactionSeen>))]
[JsonSerializable(typeof(UpDocument))]
[JsonSerializable(typeof(VersionDocument))]
internal sealed partial class CliJson : JsonSerializerContext
{
    /// <summary>Indented, for the one document of a command.</summary>
    public static CliJson Documents { get; } = new(CreateOptions(indented: true));

    /// <summary>One document per line, for streaming output.</summary>
    public static CliJson Lines { get; } = new(CreateOptions(indented: false));

    private static JsonSerializerOptions CreateOptions(bool indented) => new(JsonSerializerDefaults.Web)
    {
        WriteIndented = indented,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        Converters =
        {
            new JsonStringEnumConverter<ConsistencyKind>(),
            new JsonStringEnumConverter<JobState>(),
            new JsonStringEnumConverter<LockMode>(),
            new JsonStringEnumConverter<PrefixEventKind>(),
            new JsonStringEnumConverter<RegisterType>(),
            new JsonStringEnumConverter<SagaOperation>(),
            new JsonStringEnumConverter<SagaState>(),
            new JsonStringEnumConverter<SagaStepKind>(),
            new JsonStringEnumConverter<SagaStepState>(),
            new JsonStringEnumConverter<SqlTableKind>(),
            new JsonStringEnumConverter<StreamOperatorKind>(),
            new JsonStringEnumConverter<StreamState>(),
            new JsonStringEnumConverter<TableCopyState>(),
            new JsonStringEnumConverter<TransactionAbortCause>(),
            new JsonStringEnumConverter<TransactionEventKind>(),
            new JsonStringEnumConverter<TransactionState>(),
        },
    };
}
