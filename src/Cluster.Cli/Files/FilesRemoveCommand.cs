using System.CommandLine;
using Cluster.Cli.Json;
using Cluster.Files;

namespace Cluster.Cli.Files;

/// <summary><c>cluster files rm PATH...</c>: deletes files.</summary>
internal sealed class FilesRemoveCommand : CliCommand
{
    private readonly Argument<string[]> _paths = new("PATH")
    {
        Description = "Files, globs or folders in a store.",
        Arity = ArgumentArity.OneOrMore,
    };

    private readonly Option<bool> _recursive = new("--recursive", "-r") { Description = "Delete folders with everything in them." };

    public FilesRemoveCommand() : base("rm", "Deletes files from a store. This cannot be undone.")
    {
        Add(_paths);
        Add(_recursive);
        Add(new IfMatchOption());
    }

    public override IReadOnlyList<string> Examples =>
        ["cluster files rm store://main/raw/sales.csv", "cluster files rm -r store://main/raw"];

    public override async Task<int> RunAsync(CommandContext context, CancellationToken cancellationToken)
    {
        var paths = Array.ConvertAll(context.Arguments.GetRequiredValue(_paths), FilesCommand.RequireStorePath);
        await using var connection = await context.ConnectAsync(cancellationToken);
        var found = new List<FileEntry>();
        foreach (var path in paths)
        {
            var (named, files) = await FilesCommand.ExpandAsync(connection.Client.Files, path, cancellationToken);
            if (named is { IsFolder: true } && !context.Arguments.GetValue(_recursive))
                throw new CommandFailedException(ExitCode.Usage, $"'{path}' is a folder. Add --recursive to delete everything in it.");

            found.AddRange(files);
        }

        var distinct = found.DistinctBy(file => file.Path).ToList();
        if (distinct.Count > 1 && context.IfMatch is not null)
            throw new CommandFailedException(ExitCode.Usage, "--if-match names the state of one file. Name only that file.");

        foreach (var file in distinct)
        {
            await connection.Client.Files.IfMatch(context.IfMatch).DeleteAsync(file.Path, cancellationToken);
            if (!context.Json)
                context.WriteLine($"Deleted {FilesCommand.Printable(file.Path)}");
        }

        if (context.Json)
            context.WriteDocument(distinct, CliJson.Documents.IReadOnlyListFileEntry);

        return ExitCode.Ok;
    }
}
