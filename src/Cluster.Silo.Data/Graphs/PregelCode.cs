using System.Numerics;
using System.Runtime.Loader;
using Cluster.Data;
using Cluster.Data.Pipelines;
using Cluster.Formats;
using Cluster.Graphs;
using Cluster.Learning.Training;
using Cluster.Security;
using Cluster.Silo.Data.Hosting;
using Cluster.Silo.Data.Pipelines;
using Cluster.Silo.Data.Uploads;
using Cluster.Silo.Security;
using Microsoft.Extensions.Options;

namespace Cluster.Silo.Graphs;

/// <summary>Loads the user's Pregel functions, under the same rules as pipeline code.</summary>
internal sealed class PregelCode(SiloUploads uploads, IOptions<ClusterDataOptions> options, WriteRules rules)
{
    /// <exception cref="AccessDeniedException">The task runs the user's code, and the calling program may not run jobs.</exception>
    public void CheckCaller(RunGraphTask task)
    {
        if (WriteRules.Caller is { } program && GraphRun.Parse(task.Algorithm).Functions is not null)
            rules.CheckCall(program, GuardedCall.Find(typeof(IJobGrain).FullName!, nameof(IJobGrain.SubmitAsync))!);
    }

    /// <summary>Blocks while it fetches the upload.</summary>
    public VertexProgram Load(GraphAlgorithm algorithm, VertexTable vertices)
    {
        try
        {
            var build = uploads.FetchAsync(algorithm.Assembly).GetAwaiter().GetResult();
            var (context, assemblies) = PipelineAssemblies.Load(algorithm.Functions!, algorithm.Assembly, build, options.Value);
            var functions =
                algorithm.Functions!.Root.Functions.Select(new PlanReader(assemblies, GraphAlgorithm.Names).ReadFunction).ToArray();
            var culture = algorithm.Functions.CreateCulture();
            return algorithm.Kind == GraphAlgorithmKind.LongPregel
                ? new Program<long>(algorithm, vertices, functions) { Context = context, Culture = culture }
                : new Program<double>(algorithm, vertices, functions) { Context = context, Culture = culture };
        }
        catch (Exception e) when (e is JobCodeException or ClusterException)
        {
            throw new TableException($"Pregel's functions cannot be loaded: {e.Message}", e);
        }
    }

    private sealed class Program<T>(GraphAlgorithm algorithm, VertexTable vertices, Delegate[] functions)
        : PregelProgram<T>(vertices.Count, algorithm.OnlyChanged)
        where T : struct, INumber<T>
    {
        private readonly Func<Vertex, T> _start = (Func<Vertex, T>)functions[0];
        private readonly Func<Edge<T>, T?> _send = (Func<Edge<T>, T?>)functions[1];
        private readonly Func<T, T, T> _update = (Func<T, T, T>)functions[2];

        /// <summary>Keeps the code loaded. The runtime unloads it when the program has been collected.</summary>
        public AssemblyLoadContext? Context { get; init; }

        protected override T Initial(int vertex) => Call(
            "start", vertex, _start, new Vertex(vertices.IdOf(vertex), vertex, vertices.OutDegrees[vertex], vertices.InDegrees[vertex]));

        protected override T? Message(int vertex, T value, double weight) =>
            Call("send", vertex, _send, new Edge<T>(value, vertices.OutDegrees[vertex], weight));

        protected override T Combine(T left, T right) => algorithm.Combine switch
        {
            Cluster.Graphs.Combine.Min => T.Min(left, right),
            Cluster.Graphs.Combine.Max => T.Max(left, right),
            _ => Add(left, right),
        };

        protected override T Update(int vertex, T value, T message) =>
            Call("update", vertex, static call => call._update(call.value, call.message), (_update, value, message));

        private static T Add(T left, T right) => typeof(T) == typeof(long) && left + right < left != T.IsNegative(right)
            ? throw new TableException("The sum of the messages for a vertex overflows a long. Use Pregel<double>.")
            : left + right;

        // The user's code may throw anything.
        private TResult Call<TArgument, TResult>(string name, int vertex, Func<TArgument, TResult> function, TArgument argument)
        {
            try
            {
                return function(argument);
            }
            catch (Exception e)
            {
                throw new TableException(
                    $"The function {name} threw {e.GetType().Name} for vertex '{vertices.IdOf(vertex)}': {e.Message}"
                    + Failures.DetailsOf(e));
            }
        }
    }
}
