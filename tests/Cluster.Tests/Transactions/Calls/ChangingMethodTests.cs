using System.Reflection;
using System.Runtime.CompilerServices;
using Cluster.Data;
using Cluster.Tests.Registers;

namespace Cluster.Tests.Transactions;

/// <summary>Each public asynchronous method of the client throws in a transaction, unless this class says why it need not.</summary>
[Collection(SharedTransactions.Name)]
public sealed class ChangingMethodTests(RegisterCluster cluster)
{
    private static readonly string[] VerbsThatRead =
    [
        "Advise", "Allows", "Check", "Describe", "Find", "Get", "List", "Load", "Open", "Peek", "Plan", "Query", "Read", "Statistics",
        "Top", "Verify", "Wait", "Watch",
    ];

    /// <summary>Whole types, or single methods.</summary>
    private static readonly string[] Exempt =
    [
        // They join, as JoiningCallTests and EscapingCallTests show.
        "Register`1", "FencedRegister`1", "ClusterRegisters.WriteManyAsync", "ClusterSagas.StartAsync", "ClusterSagas.StartFromJsonAsync",
        "ClusterTransactions.RunAsync",

        // They work in the database transaction or on the connection that the caller passes.
        "SqlFence", "StepBarrier",

        // They compute a result, and store at most a cache.
        "ClusterData.UploadAsync", "Dataset`1.CountAsync", "Dataset`1.ToListAsync", "Estimator", "GridSearch", "LearningTable",
        "ClusterModels.PredictAsync", "ClusterModels.PredictManyAsync", "ClusterModels.ScoreAsync", "TrainedModel.PredictAsync",
        "TrainedModel.PredictProbabilitiesAsync", "TrainedModel.PredictValuesAsync", "TrainedModel.ScoreAsync",
        "TrainedModel.TransformAsync",

        // They keep or end what belongs to no transaction of the caller.
        "ClusterClient", "Graph.DisposeAsync", "ManualLease.RenewAsync", "RegisterLease.DisposeAsync", "ClusterTransactions.FinishAsync",
        "ClusterTransactions.ResolveAsync", "ClusterTransactions.UndecidedAsync",
    ];

    [LongFact]
    public async Task Methods_ThatChangeSomething_ThrowInATransaction_AndNameTheRemedy()
    {
        var methods = typeof(ClusterClient).Assembly.GetExportedTypes()
            .Where(type => !type.IsInterface && !type.IsSubclassOf(typeof(Delegate)) && type.Namespace != "Cluster.Locks")
            .Where(type => !type.Namespace!.StartsWith("OrleansCodeGen", StringComparison.Ordinal))
            .SelectMany(MethodsOf).Where(MustThrow).ToList();
        var escaping = new List<string>();

        await cluster.Client.Transactions.RunAsync(
            async _ =>
            {
                foreach (var method in methods)
                {
                    var failure = await Record.ExceptionAsync(() => CallAsync(method));
                    if (failure?.Message.Contains("ClusterTransaction.Suppress()", StringComparison.Ordinal) != true)
                        escaping.Add($"{method.DeclaringType!.Name}.{method.Name} ({failure?.GetType().Name})");
                }
            },
            new() { Timeout = TimeSpan.FromMinutes(1) },
            TestContext.Current.CancellationToken);

        Assert.Contains(methods, method => method.Name == nameof(Dataset<>.WriteTableAsync));
        Assert.True(escaping.Count == 0, $"Begin with AmbientTransaction.ThrowIfInside, or list as exempt: {string.Join(", ", escaping)}");
    }

    private static MethodInfo[] MethodsOf(Type type) =>
        type.GetMethods(BindingFlags.Public | BindingFlags.Instance | BindingFlags.Static | BindingFlags.DeclaredOnly);

    private static bool MustThrow(MethodInfo method)
    {
        var type = method.DeclaringType!.Name;
        var reads = VerbsThatRead.Any(verb => method.Name.StartsWith(verb, StringComparison.Ordinal));
        var isExempt = Exempt.Contains(type) || Exempt.Contains($"{type}.{method.Name}");
        return method.ReturnType.GetMethod(nameof(Task.GetAwaiter)) is not null && !reads && !isExempt;
    }

    private static Type TypeFor(Type parameter) =>
        parameter.GenericParameterAttributes.HasFlag(GenericParameterAttributes.NotNullableValueTypeConstraint)
            ? typeof(long)
            : typeof(string);

    private static object? ArgumentFor(ParameterInfo parameter) =>
        parameter.ParameterType == typeof(string) ? "1"
        : parameter.ParameterType == typeof(long) ? 1L
        : parameter.ParameterType == typeof(WordCountOptions) ? new WordCountOptions { Paths = ["in"], Output = "out" }
        : null;

    private Task CallAsync(MethodInfo method)
    {
        var type = method.DeclaringType!;
        if (type.IsGenericTypeDefinition)
        {
            type = type.MakeGenericType(Array.ConvertAll(type.GetGenericArguments(), TypeFor));
            method = MethodsOf(type).Single(method.HasSameMetadataDefinitionAs);
        }

        if (method.IsGenericMethodDefinition)
            method = method.MakeGenericMethod(Array.ConvertAll(method.GetGenericArguments(), TypeFor));
        var result = method.Invoke(
            method.IsStatic ? null : InstanceOf(type), BindingFlags.DoNotWrapExceptions, null,
            [.. method.GetParameters().Select(ArgumentFor)], null)!;
        return result as Task ?? (Task)result.GetType().GetMethod(nameof(ValueTask.AsTask))!.Invoke(result, null)!;
    }

    /// <summary>The check is a method's first statement, so most objects need no content. The others check later.</summary>
    private object InstanceOf(Type type)
    {
        var registers = cluster.Client.Registers;
        object[] known =
        [
            registers.Counter("walk/counter"), registers.Set<string>("walk/set"), registers.Map<string>("walk/map"),
            registers.MultiValue<string>("walk/values"), cluster.Client.Sagas.Get("walk"),
        ];
        return known.FirstOrDefault(type.IsInstanceOfType) ?? RuntimeHelpers.GetUninitializedObject(type);
    }
}
