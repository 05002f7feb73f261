using System.CommandLine;
using System.Globalization;
using Cluster.Cli.Json;
using Cluster.Files;

namespace Cluster.Cli.Files;

/// <summary><c>cluster files ls [PATH]</c>: lists stores or files.</summary>
internal sealed class FilesListCommand : CliCommand
{
    private readonly Argument<string?> _path = new("PATH")
    {
        Description = "A folder, file or glob in a store. Without it, the stores are listed.",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private readonly Option<bool> _recursive = new("--recursive", "-r") { Description = "List the files in all subfolders." };

    public FilesListCommand() : base("ls", "Lists the stores, or the files in one.")
    {
        Add(_path);
        Add(_recursive);
    }

    public override IReadOnlyList<string> Examples =>
        ["cluster files ls", "cluster files ls store://main -r", "cluster files ls 'store://main/raw/*.csv'"];

    public override async Task<int> RunAsync(CommandContext context, CancellationToken cancellationToken)
    {
        var path = context.Arguments.GetValue(_path) is { } given ? FilesCommand.RequireStorePath(given) : null;
        await using var connection = await context.ConnectAsync(cancellationToken);
        var files = connection.Client.Files;
        if (path is null)
        {
            WriteStores(context, await files.ListStoresAsync(cancellationToken));
            return ExitCode.Ok;
        }

        var entries = await files.ListAsync(path, context.Arguments.GetValue(_recursive), cancellationToken);
        if (entries.Count == 0 && await files.FindAsync(path, cancellationToken) is null)
            throw FilesCommand.NothingAt(path);

        if (context.Json)
        {
            context.WriteDocument(entries, CliJson.Documents.IReadOnlyListFileEntry);
            return ExitCode.Ok;
        }

        // Not a table, which would fold long paths.
        foreach (var entry in entries)
        {
            var modified = entry.Modified?.ToLocalTime().ToString("yyyy-MM-dd HH:mm", CultureInfo.InvariantCulture);
            var size = entry.IsFolder ? "" : ByteSize.Format(entry.Length);
            context.WriteLine($"{modified,16}  {size,8}  {FilesCommand.Printable(entry.Path)}");
        }

        context.WriteNote(entries.Count == 0 ? $"{path} is empty. Run 'cluster files put' to upload files." : null);
        return ExitCode.Ok;
    }

    private static void WriteStores(CommandContext context, IReadOnlyList<StoreInfo> stores)
    {
        if (context.Json)
        {
            context.WriteDocument(stores, CliJson.Documents.IReadOnlyListStoreInfo);
            return;
        }

        foreach (var store in stores)
            context.WriteLine(store.IsReadOnly ? $"{store.Path} (read-only)" : store.Path);

        context.WriteNote(stores.Count == 0 ? "The silos have no stores. Set Cluster:Stores:main:Url on all of them." : null);
    }
}
