using Cluster.Cli.Backup;
using Cluster.Cli.Json;
using Cluster.Files;

namespace Cluster.Cli.Files;

/// <summary>One file to upload or download.</summary>
internal sealed record Transfer(string From, string To, long Length)
{
    /// <summary>Copies the files one after another, and prints progress and results.</summary>
    public static async Task<int> RunAsync(
        CommandContext context,
        IEnumerable<Transfer> transfers,
        Func<string, string, IProgress<long>, CancellationToken, Task<FileEntry>> copy,
        CancellationToken cancellationToken)
    {
        var distinct = transfers.DistinctBy(transfer => (transfer.From, transfer.To)).ToList();
        if (distinct.GroupBy(transfer => transfer.To).FirstOrDefault(same => same.Count() > 1)?.ToList() is [var one, var other, ..])
        {
            throw new CommandFailedException(
                ExitCode.Usage, $"Both '{one.From}' and '{other.From}' would become '{one.To}'. Copy their folder, or one at a time.");
        }

        var done = new List<Transfer>();
        foreach (var transfer in distinct)
        {
            var from = FilesCommand.Printable(transfer.From);
            var progress = new TransferProgress(context, $"of {ByteSize.Format(transfer.Length)}: {from}");
            var file = await copy(transfer.From, transfer.To, progress, cancellationToken);
            done.Add(transfer with { Length = file.Length });
            if (!context.Json)
                context.WriteLine($"{from} -> {FilesCommand.Printable(transfer.To)} ({ByteSize.Format(file.Length)})");
        }

        if (context.Json)
            context.WriteDocument(done, CliJson.Documents.IReadOnlyListTransfer);

        return ExitCode.Ok;
    }
}
