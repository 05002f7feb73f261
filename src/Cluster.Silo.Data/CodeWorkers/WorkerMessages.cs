using System.Linq.Expressions;
using System.Reflection;
using Cluster.Learning;
using Cluster.Learning.Protocol;
using Cluster.Silo.Data.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Concurrency;
using Orleans.Services;

namespace Cluster.Silo.Compute;

/// <summary>A code worker, as its silo calls it.</summary>
[Alias("Cluster.Code.ICodeWorker")]
internal interface ICodeWorker : IGrainObserver
{
    /// <summary>The silo sets no time limit, because it sees when the process ends.</summary>
    [Alias("Call"), AlwaysInterleave, ResponseTimeout("7.00:00:00")]
    Task<WorkerReply> CallAsync(long number, WorkerCall call);

    /// <summary>Cancels the token of a call, even if that call arrives later.</summary>
    [Alias("Cancel"), AlwaysInterleave, OneWay]
    Task CancelAsync(long number);
}

/// <summary>A silo, as its code workers call it. Each call must have the key that the silo gave the worker.</summary>
[Alias("Cluster.Code.IWorkerGate")]
internal interface IWorkerGate : IGrainService
{
    [Alias("Join")]
    Task JoinAsync(Guid key, ICodeWorker worker);

    /// <summary>Returns the membership once it is newer than a version, or after some seconds.</summary>
    [Alias("Watch"), ResponseTimeout("00:01:00")]
    Task<ClusterMembershipSnapshot> WatchAsync(Guid key, long version);

    /// <summary>Uses the grain storage, and returns the state afterward. Returns null if the ETag does not match.</summary>
    [Alias("Store"), ResponseTimeout("00:02:00")]
    [return: Immutable]
    Task<GrainState<T>?> StoreAsync<T>(Guid key, StorageAction action, string name, GrainId grain, [Immutable] GrainState<T> state);

    [Alias("FindConnectionString")]
    Task<string?> FindConnectionStringAsync(Guid key, string name);

    [Alias("Describe"), ResponseTimeout("00:05:00")]
    Task<ModelDescription> DescribeAsync(Guid key, ModelUpload model);

    /// <summary>Predicts a JSON array of rows.</summary>
    [Alias("Predict"), ResponseTimeout("00:05:00")]
    Task<ModelPrediction[]> PredictAsync(Guid key, ModelUpload model, [Immutable] byte[] rows);

    [Alias("Log"), OneWay]
    Task LogAsync(Guid key, string category, LogLevel level, int eventId, string text);

    [Alias("Note"), OneWay]
    Task NoteAsync(Guid key, TaskNote note);
}

internal enum StorageAction
{
    Read,
    ReadIfSmall,
    Write,
    Clear,
}

/// <summary>A job, a stream or a graph algorithm, with its code.</summary>
/// <param name="Kind">"job" or "stream". Each kind has its own worker, so a job never restarts a stream.</param>
/// <param name="Name">Its ID or name.</param>
/// <param name="Assembly">An uploaded build, a file in the silos' folder, or null.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Code.CodeWork")]
internal sealed record CodeWork([property: Id(0)] string Kind, [property: Id(1)] string Name, [property: Id(2)] string? Assembly)
{
    /// <summary>Tells a stream from earlier ones of its name.</summary>
    [Id(3)]
    public Guid Revision { get; init; }

    public static CodeWork Job(string id, string? assembly) => new("job", id, assembly);
}

/// <summary>A call of an asynchronous method of a service, which both a silo and its workers have.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Code.WorkerCall")]
internal sealed record WorkerCall([property: Id(0)] string Service, [property: Id(1)] string Method, [property: Id(2)] object?[] Arguments)
{
    /// <summary>Describes a lambda such as <c>host => host.OpenAsync(plan)</c>. Leaves out its cancellation token.</summary>
    public static WorkerCall Of(LambdaExpression lambda)
    {
        var call = (MethodCallExpression)lambda.Body;
        return new(lambda.Parameters[0].Type.FullName!, call.Method.Name, [.. call.Arguments.Select(ValueOf)]);

        static object? ValueOf(Expression argument) => argument.Type == typeof(CancellationToken)
            ? null
            : Expression.Lambda<Func<object?>>(Expression.Convert(argument, typeof(object))).Compile(preferInterpretation: true)();
    }

    public async Task<object?> InvokeAsync(IServiceProvider services, CancellationToken cancellationToken)
    {
        var service = services.GetRequiredService(typeof(WorkerCall).Assembly.GetType(Service, throwOnError: true)!);
        var method = service.GetType().GetMethod(Method)!;
        var arguments = method.GetParameters()
            .Zip(Arguments, (parameter, value) => parameter.ParameterType == typeof(CancellationToken) ? cancellationToken : value);
        var task = (Task)method.Invoke(service, BindingFlags.DoNotWrapExceptions, null, [.. arguments], null)!;
        await task;
        return method.ReturnType.GetProperty("Result")?.GetValue(task);
    }
}

/// <summary>A call's result, which Orleans need not copy.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Code.WorkerReply")]
internal sealed record WorkerReply([property: Id(0)] object? Value);

/// <summary>A worker has ended while it ran some work.</summary>
/// <param name="blame">How the work's own code ended it, for the user. Null if the work should run again.</param>
internal sealed class WorkerLostException(string? blame) : Exception(blame ?? "The code worker has ended.")
{
    public string? Blame => blame;
}

internal static partial class CodeLog
{
    [LoggerMessage(1, LogLevel.Warning, "A code worker ended while it ran {Work}. {Cause}")]
    public static partial void WorkerEnded(this ILogger logger, string work, string cause);

    [LoggerMessage(2, LogLevel.Warning, "The code of {Work} did not stop, so its worker is ended. Other work continues in a new one.")]
    public static partial void WorkerStuck(this ILogger logger, string work);
}
