using System.Collections.Frozen;
using Cluster.Backup;
using Cluster.Data;
using Cluster.Data.Uploads;
using Cluster.Files;
using Cluster.Graphs;
using Cluster.Learning.Protocol;
using Cluster.Locks.Protocol;
using Cluster.Membership;
using Cluster.Registers.Protocol;
using Cluster.Sagas;
using Cluster.Schedules;
using Cluster.Sql;
using Cluster.Streams;
using Cluster.Transactions.Watching;

namespace Cluster.Security;

/// <summary>A client call that requires permission if the silos have access rules.</summary>
/// <param name="Does">The action, for error messages: "break the lock".</param>
/// <param name="Roles">The allowed roles. Any one is sufficient.</param>
/// <param name="Area">The area whose rules allow it as well, or null.</param>
internal sealed record GuardedCall(string Does, string[] Roles, string? Area = null)
{
    public const string Viewer = "viewer";
    public const string Operator = "operator";
    public const string Developer = "developer";

    /// <summary>The areas in which rules can select resources by name.</summary>
    public static readonly string[] NamedAreas = ["locks", "registers", "files"];

    public static readonly string[] Areas = [.. NamedAreas, "jobs", "streams", "sql", "sagas", "learning"];

    /// <summary>A change to a store. The grain checks it, once it has resolved the path.</summary>
    public static readonly GuardedCall WriteFile = new("write or delete", [Developer], "files");

    /// <summary>A download, checked like <see cref="WriteFile"/>. Viewers cannot query data, so they cannot download it either.</summary>
    public static readonly GuardedCall ReadFile = WriteFile with { Does = "download" };

    private static readonly string[] Operators = [Operator];
    private static readonly string[] Developers = [Developer];
    private static readonly string[] Both = [Operator, Developer];

    /// <summary>A program that may run any kind of work can read every store that way.</summary>
    private static readonly GuardedCall ReadDetails =
        new("read the details of jobs, streams and models", Both) { ReadAreas = ["jobs", "streams", "sql", "learning"] };

    private static readonly GuardedCall ReadStatus = ReadDetails with { IsRedacted = true };

    private static readonly FrozenDictionary<(string Interface, string Method), GuardedCall> Calls =
        new Dictionary<(string, string), GuardedCall>
        {
            [Of<IBackupGrain>(nameof(IBackupGrain.ReadAsync))] = new("back up the cluster", Operators),
            [Of<IBackupGrain>(nameof(IBackupGrain.CreateInStoreAsync))] = new("back up the cluster", Operators),
            [Of<IBackupGrain>(nameof(IBackupGrain.VerifyInStoreAsync))] = new("verify a backup", Operators),
            [Of<IBackupGrain>(nameof(IBackupGrain.RestoreFromStoreAsync))] = new("restore the cluster", Operators),
            [Of<IBackupGrain>(nameof(IBackupGrain.InspectAsync))] = new("verify a backup", Operators),
            [Of<IBackupGrain>(nameof(IBackupGrain.RestoreTableAsync))] = new("restore a table", Operators),
            [Of<IBackupGrain>(nameof(IBackupGrain.BeginRestoreAsync))] = new("restore the cluster", Operators),
            [Of<IBackupGrain>(nameof(IBackupGrain.WriteAsync))] = new("restore the cluster", Operators),
            [Of<IBackupGrain>(nameof(IBackupGrain.RestoreAsync))] = new("restore the cluster", Operators),
            [Of<IBackupGrain>(nameof(IBackupGrain.PlanRecoveryAsync))] = new("recover the cluster", Operators),
            [Of<IBackupGrain>(nameof(IBackupGrain.RecoverAsync))] = new("recover the cluster", Operators),
            [Of<ISiloDirectory>(nameof(ISiloDirectory.LeaveAsync))] = new("remove a silo", Operators),
            [Of<IRegisterInspector>(nameof(IRegisterInspector.ListReservedAsync))] = new("purge sagas", Operators),
            [Of<ISagaShardGrain>(nameof(ISagaShardGrain.PurgeAsync))] = new("purge sagas", Operators),
            [Of<IFilesGrain>(nameof(IFilesGrain.ReadAsync))] = ReadFile,
            [Of<IFilesGrain>(nameof(IFilesGrain.PutAsync))] = WriteFile,
            [Of<IFilesGrain>(nameof(IFilesGrain.BeginAsync))] = WriteFile,
            [Of<IFilesGrain>(nameof(IFilesGrain.PutPartAsync))] = WriteFile,
            [Of<IFilesGrain>(nameof(IFilesGrain.CompleteAsync))] = WriteFile,
            [Of<IFilesGrain>(nameof(IFilesGrain.AbortAsync))] = WriteFile,
            [Of<IFilesGrain>(nameof(IFilesGrain.DeleteAsync))] = WriteFile,
            [Of<ILockShardGrain>(nameof(ILockShardGrain.BreakAsync))] = new("break the lock", Operators, "locks"),
            [Of<IRegisterGateway>(nameof(IRegisterGateway.ExecuteAsync))] = new("change the register", Developers, "registers"),
            [Of<IPartitionDrillGrain>(nameof(IPartitionDrillGrain.StartAsync))] = new("start a drill", Operators),
            [Of<ITransactionInspector>(nameof(ITransactionInspector.HastenAsync))] = new("resolve transactions", Operators),
            [Of<IJobGrain>(nameof(IJobGrain.SubmitAsync))] = new("run jobs", Developers, "jobs"),
            [Of<IJobGrain>(nameof(IJobGrain.CancelAsync))] = new("cancel jobs", Both, "jobs"),
            [Of<IJobGrain>(nameof(IJobGrain.ForgetAsync))] = new("forget jobs", Both, "jobs"),
            [Of<IResultPagesGrain>(nameof(IResultPagesGrain.ReadAsync))] = new("run jobs", Developers, "jobs"),
            [Of<IResultPagesGrain>(nameof(IResultPagesGrain.DeleteAsync))] = new("run jobs", Developers, "jobs"),
            [Of<IJobCheckGrain>(nameof(IJobCheckGrain.CheckAsync))] = new("run jobs", Developers, "jobs"),
            [Of<IUploadGrain>(nameof(IUploadGrain.OfferAsync))] = new("upload code", Developers),
            [Of<IUploadGrain>(nameof(IUploadGrain.BeginAsync))] = new("upload code", Developers),
            [Of<IUploadGrain>(nameof(IUploadGrain.WriteAsync))] = new("upload code", Developers),
            [Of<IUploadGrain>(nameof(IUploadGrain.VerifyAsync))] = new("upload code", Developers),
            [Of<IStreamGrain>(nameof(IStreamGrain.StartAsync))] = new("start streams", Developers, "streams"),
            [Of<IStreamGrain>(nameof(IStreamGrain.CreateAsync))] = new("start streams", Developers, "streams"),
            [Of<IStreamGrain>(nameof(IStreamGrain.ResumeAsync))] = new("start streams", Developers, "streams"),
            [Of<IStreamGrain>(nameof(IStreamGrain.ReviseAsync))] = new("start streams", Developers, "streams"),
            [Of<IStreamGrain>(nameof(IStreamGrain.DropAsync))] = new("forget streams", Both, "streams"),
            [Of<IStreamGrain>(nameof(IStreamGrain.StopAsync))] = new("stop streams", Both, "streams"),
            [Of<IStreamGrain>(nameof(IStreamGrain.SkipAsync))] = new("skip events", Both, "streams"),
            [Of<IStreamGrain>(nameof(IStreamGrain.RewindAsync))] = new("rewind streams", Both, "streams"),
            [Of<IStreamGrain>(nameof(IStreamGrain.ForgetAsync))] = new("forget streams", Both, "streams"),
            [Of<IStreamAccessGrain>(nameof(IStreamAccessGrain.PushAsync))] = new("push events", Developers, "streams"),
            [Of<ISqlQueryGrain>(nameof(ISqlQueryGrain.RunAsync))] = new("run queries", Developers, "sql"),
            [Of<ISqlQueryGrain>(nameof(ISqlQueryGrain.ColumnsOfTableAsync))] = new("run queries", Developers, "sql"),
            [Of<ISqlStatementGrain>(nameof(ISqlStatementGrain.RunAsync))] = new("run statements", Developers, "sql"),
            [Of<ISqlStatementGrain>(nameof(ISqlStatementGrain.DeleteExportAsync))] = new("run queries", Developers, "sql"),
            [Of<ISqlStatementGrain>(nameof(ISqlStatementGrain.ListTablesAsync))] = new("list tables", Both, "sql"),
            [Of<ISagaGrain>(nameof(ISagaGrain.StartAsync))] = new("start sagas", Developers, "sagas"),
            [Of<ISagaGrain>(nameof(ISagaGrain.CheckStartAsync))] = new("start sagas", Developers, "sagas"),
            [Of<ISagaGrain>(nameof(ISagaGrain.InterveneAsync))] = new("repair sagas", Operators),
            [Of<ISagaGrain>(nameof(ISagaGrain.SignalAsync))] = new("signal sagas", Both, "sagas"),
            [Of<ISagaGrain>(nameof(ISagaGrain.TerminateAsync))] = new("terminate sagas", Operators),
            [Of<ISagaGrain>(nameof(ISagaGrain.StartChildAsync))] = new("act as a parent saga", Operators),
            [Of<ISagaGrain>(nameof(ISagaGrain.CancelChildAsync))] = new("act as a parent saga", Operators),
            [Of<ISagaGrain>(nameof(ISagaGrain.ReportChildAsync))] = new("act as a child saga", Operators),
            [Of<ISchedulerGrain>(nameof(ISchedulerGrain.SetAsync))] = new("set schedules", Developers),
            [Of<ISchedulerGrain>(nameof(ISchedulerGrain.ListAsync))] = new("list schedules", Both),
            [Of<ISchedulerGrain>(nameof(ISchedulerGrain.PauseAsync))] = new("pause and resume schedules", Both),
            [Of<ISchedulerGrain>(nameof(ISchedulerGrain.TriggerAsync))] = new("trigger schedules", Both),
            [Of<ISchedulerGrain>(nameof(ISchedulerGrain.DeleteAsync))] = new("delete schedules", Both),
            [Of<ILearningGrain>(nameof(ILearningGrain.RunAsync))] = new("read tables and train models", Developers, "learning"),
            [Of<ILearningGrain>(nameof(ILearningGrain.WriteModelAsync))] = new("read tables and train models", Developers, "learning"),
            [Of<IGraphFilesGrain>(nameof(IGraphFilesGrain.DeleteAsync))] = new("delete graphs", Developers, "learning"),
            [Of<IModelCatalogGrain>(nameof(IModelCatalogGrain.BeginAsync))] = new("publish models", Developers, "learning"),
            [Of<IModelCatalogGrain>(nameof(IModelCatalogGrain.PublishAsync))] = new("publish models", Developers, "learning"),
            [Of<IModelCatalogGrain>(nameof(IModelCatalogGrain.UseVersionAsync))] = new("change a model's version", Developers, "learning"),
            [Of<IModelCatalogGrain>(nameof(IModelCatalogGrain.DeleteAsync))] = new("delete models", Developers, "learning"),
            [Of<IModelPieceGrain>(nameof(IModelPieceGrain.WriteAsync))] = new("publish models", Developers, "learning"),
            [Of<IModelPieceGrain>(nameof(IModelPieceGrain.DeleteAsync))] = new("delete models", Developers, "learning"),
            [Of<IStreamAccessGrain>(nameof(IStreamAccessGrain.ReadViewAsync))] =
                new("read views", Developers) { ReadAreas = ["sql", "streams"] },
            [Of<IJobGrain>(nameof(IJobGrain.GetOptionsAsync))] = ReadDetails,
            [Of<IStreamGrain>(nameof(IStreamGrain.LocateAsync))] = ReadDetails,
            [Of<IJobGrain>(nameof(IJobGrain.GetStatusAsync))] = ReadStatus,
            [Of<IJobIndexGrain>(nameof(IJobIndexGrain.FindAsync))] = ReadStatus,
            [Of<IStreamGrain>(nameof(IStreamGrain.GetStatusAsync))] = ReadStatus,
            [Of<ITrainingListGrain>(nameof(ITrainingListGrain.ListAsync))] = ReadStatus,
            [Of<IModelServerGrain>(nameof(IModelServerGrain.DescribeAsync))] = ReadStatus,
        }.ToFrozenDictionary();

    /// <summary>For a call whose reply can contain the contents of files and tables, the areas whose rules allow it; else null.</summary>
    public string[]? ReadAreas { get; private init; }

    /// <summary>Whether a program without permission gets the response without those contents, instead of an exception.</summary>
    public bool IsRedacted { get; private init; }

    /// <summary>Returns the requirements of a method, or null if it is unrestricted.</summary>
    public static GuardedCall? Find(string interfaceName, string method) => Calls.GetValueOrDefault((interfaceName, method));

    private static (string Interface, string Method) Of<TGrain>(string method) => (typeof(TGrain).FullName!, method);
}
