using System.IO.Compression;
using System.Reflection;
using System.Runtime.CompilerServices;
using Cluster.Client;
using Cluster.Sql;

namespace Cluster.Data.Pipelines;

/// <summary>Runs pipelines as jobs.</summary>
internal static class PipelineJob
{
    private static readonly MethodInfo Words = typeof(TextExtensions).GetMethod(nameof(TextExtensions.Words))!;

    public static async Task<IReadOnlyList<T>> ListAsync<T>(ClusterData data, Node<T> node, CancellationToken cancellationToken) =>
        Unpack<T>((await RunAsync(data, node, null, null, cancellationToken).ConfigureAwait(false)).Rows!);

    public static async IAsyncEnumerable<T> EnumerateAsync<T>(
        ClusterData data, Node<T> node, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var jobId = ClusterData.NewJobId();
        var pages = data.Grains.GetGrain<IResultPagesGrain>(0);
        int? stored = null;
        try
        {
            var result = await RunAsync(data, jobId, node, null, ItemFormats.Pages, cancellationToken).ConfigureAwait(false);
            var head = RowReader.Over(result.Rows!);
            var attempt = (long)head.ReadWord(sizeof(long));
            stored = (int)head.ReadWord(sizeof(int));
            for (var page = 0; page <= stored; page++)
            {
                var rows = page < stored
                    ? await BulkTransfers.RunAsync(() => pages.ReadAsync(jobId, attempt, page, cancellationToken), cancellationToken)
                        .ConfigureAwait(false)
                    : head.ReadRest().ToArray();
                foreach (var item in Unpack<T>(rows))
                {
                    cancellationToken.ThrowIfCancellationRequested();
                    yield return item;
                }
            }
        }
        finally
        {
            if (stored != 0)
            {
                // Pages that cannot be deleted now are swept later. That must not hide the result, or the job's own error.
                await pages.DeleteAsync(jobId, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    /// <summary>Uploads a pipeline's code and runs it as a job. A leading word count uses the specialized mapper.</summary>
    /// <exception cref="ArgumentException">A function captures a value that cannot be sent.</exception>
    public static Task<JobResult> RunAsync(
        ClusterData data, Node node, string? output, string? format, CancellationToken cancellationToken) =>
            RunAsync(data, ClusterData.NewJobId(), node, output, format, cancellationToken);

    private static Task<JobResult> RunAsync(
        ClusterData data, string jobId, Node node, string? output, string? format, CancellationToken cancellationToken)
    {
        PipelineCheck.ThrowIfUnsendable(node, format);
        var counted = WordCount(node);
        var writer = new PlanWriter { IgnoresKinds = true };
        var plan = writer.Write(counted ?? node) with { Format = format, CountsWords = counted is not null };
        return ShipAndRunAsync();

        async Task<JobResult> ShipAndRunAsync()
        {
            var queries = new QuerySources(new ClusterSql(data.Grains));
            await using var disposal = queries.ConfigureAwait(false);
            var root = await new ModelVersions(new(data.Grains)).PinAsync(counted ?? node, plan.Root, cancellationToken)
                .ConfigureAwait(false);
            root = await queries.ResolveAsync(counted ?? node, root, cancellationToken).ConfigureAwait(false);
            var options = PipelineOptions.Of(plan with { Root = root }) with { Output = output };
            JobOptionsValidation.ThrowIfInvalid(options);
            var code = await data.Uploader.ShipAsync(writer.Assemblies, cancellationToken).ConfigureAwait(false);
            try
            {
                var result = await data.RunAsync(jobId, options with { Assembly = code.Assembly }, null, cancellationToken)
                    .ConfigureAwait(false);
                if (counted is null && format is null or ItemFormats.Pages)
                    UnreturnedWarnings.Write(queries.Warnings.Concat(result.Warnings));

                return result with { Warnings = queries.Warnings.Concat(result.Warnings).ToArray() };
            }
            catch (JobFailedException e)
            {
                throw new JobFailedException(code.Explains(e) ? code.Explain(e) : Failures.WithLines(e.Message));
            }
        }
    }

    /// <summary>Rewrites a pipeline that begins with a word count for the specialized mapper. Returns null for other pipelines.</summary>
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

    private static List<T> Unpack<T>(byte[] rows)
    {
        using var unpacked = new MemoryStream();
        using (var compressed = new BrotliStream(new MemoryStream(rows), CompressionMode.Decompress))
            compressed.CopyTo(unpacked);

        var reader = new RowReader();
        reader.Load(unpacked.GetBuffer().AsSpan(0, (int)unpacked.Length));
        var codec = new CodecSet(forKeys: false).Get<T>();
        var items = new List<T>();
        while (!reader.IsAtEnd)
            items.Add(codec.Read(reader));

        return items;
    }
}
