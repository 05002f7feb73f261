using System.CommandLine;
using Cluster.Registers;

namespace Cluster.Cli.Registers;

/// <summary><c>--durability durable|replicated</c>: which of the two registers of a name is meant.</summary>
internal sealed class DurabilityOption : Option<RegisterDurability>
{
    public DurabilityOption() : base("--durability")
    {
        Description = "Where the register is stored: durable (on disk) or replicated (in memory). A name can have one of each. "
            + "Default: durable.";
        HelpName = "WHERE";
        CompletionSources.Clear();
        CompletionSources.Add("durable", "replicated");
        CustomParser = result =>
        {
            switch (result.Tokens[0].Value)
            {
                case "durable":
                    return RegisterDurability.Durable;
                case "replicated":
                    return RegisterDurability.Replicated;
                case var other:
                    result.AddError($"--durability {other} is not valid. Use durable or replicated.");
                    return RegisterDurability.Durable;
            }
        };
    }
}
