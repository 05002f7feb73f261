using System.CommandLine;
using System.CommandLine.Help;
using System.Globalization;
using Cluster.Cli.Backup;
using Cluster.Cli.Certificates;
using Cluster.Cli.Connection;
using Cluster.Cli.Files;
using Cluster.Cli.Graphs;
using Cluster.Cli.Help;
using Cluster.Cli.Jobs;
using Cluster.Cli.Resources;
using Cluster.Cli.Schedules;
using Cluster.Cli.Sql;
using Cluster.Cli.Streams;
using Cluster.Cli.Up;

namespace Cluster.Cli;

/// <summary>The whole command line: parses, runs, and turns every failure into a message and an exit code.</summary>
internal sealed class CommandLine(Terminal terminal)
{
    /// <summary>Disables response files, so that an argument can begin with @.</summary>
    public static readonly ParserConfiguration Parsing = new() { ResponseFileTokenReplacer = null };

    /// <summary>The names of each noun. Any of them selects its command.</summary>
    private static readonly string[][] Nouns =
    [
        ["certificate", "certificates"], ["file", "files"], ["graph", "graphs"], ["job", "jobs"], ["kind", "kinds"], ["lock", "locks"],
        ["log", "logs"], ["model", "models"], ["register", "registers"], ["saga", "sagas"], ["schedule", "schedules"],
        ["stream", "streams"], ["table", "tables"], ["transaction", "transactions", "tx"],
    ];

    public Terminal Terminal { get; } = terminal;

    /// <summary>All commands with their options.</summary>
    public RootCommand Root => field ??= CreateRoot(
        new(
            "Run a cluster",
            [
                new UpCommand(), new StatusCommand(), new LogsCommand(), new ScaleCommand(), ResourceActionCommand.Start(),
                ResourceActionCommand.Stop(), ResourceActionCommand.Restart(), new DownCommand(), new EnvCommand(),
            ]),
        new(
            "Work with data",
            [
                new SqlCommand(), new TablesCommand(), new FilesCommand(), new StreamsCommand(), new MirrorCommand(), new JobsCommand(),
                new WordCountCommand(), CommandGroups.Learning(), new GraphCommand(),
            ]),
        new(
            "Coordinate",
            [CommandGroups.Locks(), CommandGroups.Registers(), CommandGroups.Transactions(), CommandGroups.Sagas(), new ScheduleCommand()]),
        new(
            "Maintain a cluster",
            [
                new BackupCommand(), new BackupsCommand(), new RestoreCommand(), new RecoverCommand(), new LeaveCommand(),
                new CertificatesCommand(),
            ]),
        new("Set up the CLI", [new CompletionCommand(), new VersionCommand()]));

    /// <summary>Connects to the silos. Tests substitute their own cluster.</summary>
    public Func<ClusterLocation, TextWriter?, CancellationToken, Task<ClusterConnection>> ConnectAsync { get; init; } =
        ClusterConnection.OpenAsync;

    /// <summary>Runs one command line and returns its exit code; it never throws.</summary>
    public async Task<int> RunAsync(string[] args, CancellationToken cancellationToken = default)
    {
        // Scripts read the output, so it is the same on every machine.
        CultureInfo.CurrentCulture = CultureInfo.CurrentUICulture = CultureInfo.InvariantCulture;
        var json = args.TakeWhile(arg => arg != "--").Contains(GlobalOptions.JsonName);
        var verbose = args.TakeWhile(arg => arg != "--").Contains(GlobalOptions.VerboseName);
        var errors = new ErrorReporter(Terminal.Error, json, verbose);
        ParseResult? parsed = null;
        try
        {
            parsed = Parse(args);
            if (UsageError.Find(parsed, args) is { } wrong)
                return errors.Report(wrong);

            return await parsed.InvokeAsync(
                new InvocationConfiguration
                {
                    Output = Terminal.Output,
                    Error = Terminal.Error,
                    EnableDefaultExceptionHandler = false,
                    ProcessTerminationTimeout = (parsed.CommandResult.Command as CliCommand)
                        ?.TerminationTimeoutOf(new CommandContext(this, parsed)),
                },
                cancellationToken);
        }
        catch (IOException) when (Terminal.IsReaderGone)
        {
            // The reader closed the pipe, as in "cluster logs silo | head".
            return ExitCode.Ok;
        }
        catch (Exception e)
        {
            // Report every failure as a message. Stack traces need --verbose.
            return errors.Report(e, parsed);
        }
    }

    private ParseResult Parse(string[] args)
    {
        var parsed = Root.Parse(args, Parsing);
        return BackupsCommand.FromSingular(parsed) is { } plural ? Root.Parse(plural, Parsing) : parsed;
    }

    private RootCommand CreateRoot(params CommandGroup[] groups)
    {
        var root = new RootCommand("Runs a cluster on this machine, monitors and scales it, and runs jobs on it.")
        {
            GlobalOptions.Json(),
            GlobalOptions.Verbose(),
            GlobalOptions.Data(),
        };
        foreach (var command in groups.SelectMany(group => group.Commands))
            root.Add(command);

        Prepare(root);
        foreach (var help in root.Options.OfType<HelpOption>())
            help.Action = new HelpWithExamples((HelpAction)help.Action!, groups);

        return root;
    }

    private void Prepare(Command command)
    {
        foreach (var child in command.Subcommands)
        {
            Prepare(child);
            foreach (var name in Array.Find(Nouns, names => names.Contains(child.Name)) ?? [])
            {
                if (name != child.Name)
                    child.Aliases.Add(name);
            }

            if (child is CliCommand runnable)
                child.SetAction((parsed, cancellationToken) => runnable.RunAsync(new CommandContext(this, parsed), cancellationToken));
        }
    }
}
