using System.CommandLine;
using Cluster.Cli.Json;
using Cluster.Shared;

namespace Cluster.Cli.Registers;

/// <summary><c>cluster register hold NAME VALUE</c>: writes a register that ends with this process.</summary>
internal sealed class RegisterHoldCommand : CliCommand
{
    private readonly NameArgument _name = NameArgument.OfRegister();
    private readonly Argument<string> _value = new("VALUE") { Description = "The string to write." };
    private readonly Option<bool> _ifAbsent = new("--if-absent")
    {
        Description = "Write only if the register is absent. Exit with code 1 otherwise.",
    };

    private readonly NullableIntegerOption _lease = new(
        "--lease", "SECONDS", min: 1, max: 3600, "How long the register survives if this process is killed, 1 to 3600. Default: 10.");

    public RegisterHoldCommand()
        : base("hold", "Keeps a string in a register until Ctrl+C. Exits with code 1 if it loses the register.")
    {
        Add(_name);
        Add(_value);
        Add(_lease);
        Add(_ifAbsent);
    }

    public override IReadOnlyList<string> Examples => ["cluster register hold services/billing/a 10.0.0.5:8080 --lease 5"];

    public override async Task<int> RunAsync(CommandContext context, CancellationToken cancellationToken)
    {
        var (name, value) = (context.Arguments.GetRequiredValue(_name), context.Arguments.GetRequiredValue(_value));
        var duration = context.Arguments.GetValue(_lease) is { } seconds ? TimeSpan.FromSeconds(seconds) : (TimeSpan?)null;
        await using var connection = await context.ConnectAsync(cancellationToken);
        await using var lease = connection.Client.Registers.CreateLease(duration);
        if (!context.Arguments.GetValue(_ifAbsent))
            await lease.WriteAsync(name, value, cancellationToken);
        else if (!await lease.TryWriteAsync(name, value, cancellationToken))
            throw new CommandFailedException(ExitCode.Failed, $"Nothing was written: {NameArgument.Display(name)} exists.");

        if (context.Json)
        {
            var document = new RegisterLeased(name, lease.Id, lease.Duration.TotalSeconds);
            context.WriteJsonLine(document, CliJson.Lines.RegisterLeased);
        }
        else
        {
            context.WriteLine($"Holding {NameArgument.Display(name)} under lease {lease.Id}. Ctrl+C deletes it.");
            context.Terminal.Output.Flush();
        }

        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, lease.Lost);
        await Task.Delay(Timeout.Infinite, ended.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellationToken.ThrowIfCancellationRequested();
        lease.ThrowIfLost();
        return ExitCode.Ok;
    }
}
