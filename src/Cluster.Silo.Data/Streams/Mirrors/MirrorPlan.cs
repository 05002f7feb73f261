using System.Text.Json;
using Cluster.Data.Pipelines;
using Cluster.Streams;
using Cluster.Streams.Protocol;

namespace Cluster.Silo.Streams.Mirrors;

/// <summary>What a stream of plain copies is to copy. A statement changes it by revising the stream's plan.</summary>
internal sealed record MirrorPlan(StreamPlan Stream, PostgresTables Source, MirrorOutput Output, bool HasDeadLetters)
{
    /// <summary>The stream's position has the columns of each table, and is stored with each epoch.</summary>
    public const int MaxTables = 500;

    /// <summary>The tables that statements have named, with the names of their copies.</summary>
    public IEnumerable<(string Name, DatabaseTable Table)> Listed => Output.Tables.Zip(Source.Tables);

    /// <summary>Returns null for any other stream.</summary>
    public static MirrorPlan? Find(StreamPlan stream)
    {
        var outputs = stream.Sql is null ? [] : PipelinePlan.Read(stream.Pipeline).Root.Inputs;
        return outputs.FirstOrDefault(IsOutput) is not { } output ? null : new(
            stream, JsonSerializer.Deserialize<PostgresTables>(output.Inputs[0].Settings!)!,
            JsonSerializer.Deserialize<MirrorOutput>(output.Settings!)!, HasDeadLetters: outputs.Count > 1);
    }

    public static bool IsSame(string one, string other) => one.Equals(other, StringComparison.OrdinalIgnoreCase);

    public SnapshotRequest? RequestFor(string name) => Array.Find(Output.Requests, request => IsSame(request.Table, name));

    /// <summary>Adds tables, in place of those whose copies have the same names.</summary>
    public MirrorPlan Adding(IReadOnlyList<(string Name, DatabaseTable Table)> tables)
    {
        var names = tables.Select(table => table.Name).ToList();
        var plan = Listing(Listed.ExceptBy(names, table => table.Name, StringComparer.OrdinalIgnoreCase).Concat(tables));
        string[] removed = [.. Output.Removed.Except(names, StringComparer.OrdinalIgnoreCase)];
        return plan with { Output = plan.Output with { Removed = removed } };
    }

    public MirrorPlan Removing(IReadOnlyList<string> names)
    {
        var plan = Listing(Listed.ExceptBy(names, table => table.Name, StringComparer.OrdinalIgnoreCase));
        return plan with { Output = plan.Output with { Removed = [.. Output.Removed.Union(names, StringComparer.OrdinalIgnoreCase)] } };
    }

    public MirrorPlan Requesting(IEnumerable<SnapshotRequest> requests) => this with
    {
        Output = Output with { Requests = [.. requests.UnionBy(Output.Requests, one => one.Table, StringComparer.OrdinalIgnoreCase)] },
    };

    public StreamPlan ToRevision(Guid revision)
    {
        var pipeline = PipelinePlan.Read(Stream.Pipeline);
        var outputs = pipeline.Root.Inputs.Select(node => !IsOutput(node) ? node : node with
        {
            Settings = JsonSerializer.Serialize(Output),
            Inputs = [node.Inputs[0] with { Settings = JsonSerializer.Serialize(Source) }],
        });
        pipeline = pipeline with { Root = pipeline.Root with { Inputs = [.. outputs] } };
        return Stream with { Pipeline = pipeline.Write(), Revision = revision };
    }

    private static bool IsOutput(PlanNode node) => node.Types.Any(type => type.Name == typeof(MirrorOutput).FullName);

    private MirrorPlan Listing(IEnumerable<(string Name, DatabaseTable Table)> tables) => this with
    {
        Source = Source with { Tables = [.. tables.Select(table => table.Table)] },
        Output = Output with { Tables = [.. tables.Select(table => table.Name)] },
    };
}
