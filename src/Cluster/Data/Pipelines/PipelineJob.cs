using System.IO.Compression;
using System.Reflection;

namespace Cluster.Data.Pipelines;

/// <summary>Runs pipelines as jobs.</summary>
internal static class PipelineJob
{
    private static readonly MethodInfo Words = typeof(TextExtensions).GetMethod(nameof(TextExtensions.Words))!;

    public static async Task<IReadOnlyList<T>> ListAsync<T>(ClusterData data, Node<T> node, CancellationToken cancellationToken)
    {
        var result = await RunAsync(data, node, null, null, false, cancellationToken).ConfigureAwait(false);
        return Unpack<T>(result.Rows
            ?? throw new JobFailedException("The silos have run the pipeline without yielding its items: they are of an earlier version."));
    }

    /// <summary>Uploads the code of a pipeline and runs it as a job, with the mapper of word counts where it begins as one.</summary>
    /// <exception cref="ArgumentException">A function uses what cannot be sent.</exception>
    public static Task<JobResult> RunAsync(
        ClusterData data, Node node, string? output, string? format, bool escapeFormulas, CancellationToken cancellationToken)
    {
        PipelineCheck.ThrowIfUnsendable(node, format);
        var counted = WordCount(node);
        var writer = new PlanWriter();
        var plan = writer.Write(counted ?? node) with { Format = format, EscapeFormulas = escapeFormulas };
        var options = new MapReduceOptions
        {
            Paths = [.. Sources(node).Select(source => source.Settings.Path).Distinct()],
            Output = output,
            Mapper = counted is null ? PipelinePlan.Name : "Cluster.Data.WordCountMapper",
            Reducer = counted is null ? PipelinePlan.Name : "Cluster.Data.WordCountReducer",
            Settings = new Dictionary<string, string> { [PipelinePlan.Setting] = plan.Write() },
        };
        return ShipAndRunAsync();

        async Task<JobResult> ShipAndRunAsync()
        {
            JobOptionsValidation.ThrowIfInvalid(options);
            var code = await data.Uploader.ShipAsync(writer.Assemblies, cancellationToken).ConfigureAwait(false);
            try
            {
                return await data.RunAsync(options with { Assembly = code.Assembly }, null, cancellationToken).ConfigureAwait(false);
            }
            catch (JobFailedException e) when (code.Explains(e))
            {
                throw new JobFailedException(code.Explain(e));
            }
        }
    }

    /// <summary>The same pipeline without its first steps when they are a word count, which has a mapper of its own; else null.</summary>
    private static Node? WordCount(Node node) => node switch
    {
        CountByKeyNode<string>
        {
            Parts.Inputs: [SelectManyNode<string, string> { Parts: { Inputs: [TextNode text], Functions: [var words] } }],
        }
            when MethodCode.IsCallOf(words, Words) => new CountByKeyNode<string>(new NodeParts([text], [])),
        { Parts.Inputs: [var input] } when WordCount(input) is { } counted => node.With([counted]),
        _ => null,
    };

    private static IEnumerable<ISourceNode> Sources(Node node) =>
        node is ISourceNode source ? [source] : node.Parts.Inputs.SelectMany(Sources);

    private static List<T> Unpack<T>(byte[] rows)
    {
        using var unpacked = new MemoryStream();
        using (var compressed = new BrotliStream(new MemoryStream(rows), CompressionMode.Decompress))
        {
            compressed.CopyTo(unpacked);
        }

        var reader = new RowReader();
        reader.Load(unpacked.GetBuffer().AsSpan(0, (int)unpacked.Length));
        var codec = new CodecSet(forKeys: false).Get<T>();
        var items = new List<T>();
        while (!reader.IsAtEnd)
        {
            items.Add(codec.Read(reader));
        }

        return items;
    }
}
