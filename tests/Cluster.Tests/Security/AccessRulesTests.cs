using Cluster.Security;
using Cluster.Silo.Security;
using Microsoft.Extensions.Configuration;

namespace Cluster.Tests.Security;

public sealed class AccessRulesTests
{
    private static readonly GuardedCall ChangeRegister = new("change the register", [GuardedCall.Developer], "registers");
    private static readonly GuardedCall StartDrill = new("start a drill", [GuardedCall.Operator]);

    [Theory]
    [InlineData("registers:billing/*", "billing/total", true)]
    [InlineData("registers:billing/*", "billings", false)]
    [InlineData("registers:total", "total", true)]
    [InlineData("registers:total", "total/2", false)]
    [InlineData("registers", "orders/total", true)]
    [InlineData("developer", "orders/total", true)]
    [InlineData("viewer, operator", "orders/total", false)]
    [InlineData("locks:billing/*, jobs", "billing/total", false)]
    public void Program_MayChangeARegister_WhenARuleCoversItsName(string rules, string register, bool isAllowed) =>
        Assert.Equal(isAllowed, Rules(rules).Refuse("billing", ChangeRegister, register) is null);

    [Fact]
    public void Refusal_NamesTheMissingRule_AndWhatTheProgramHas()
    {
        Assert.Equal(
            "The program 'billing' may not change the register 'orders/total'. This requires the role developer or the rule "
                + "registers:orders/total, and Cluster:Access:billing of the silos has only viewer, jobs.",
            Rules("viewer, jobs").Refuse("billing", ChangeRegister, "orders/total"));
        Assert.Equal(
            "The program 'shop' may not start a drill. This requires the role operator, and Cluster:Access:shop of the silos is not set.",
            Rules("viewer").Refuse("shop", StartDrill, null));
    }

    [Theory]
    [InlineData("")]
    [InlineData("operater")]
    [InlineData("registers:")]
    [InlineData("registers:*/total")]
    [InlineData("jobs:billing/*")]
    public void Rule_ThatCannotBeRead_IsNamedWithItsKey(string rules) =>
        Assert.StartsWith(
            $"Cluster:Access:billing is '{rules}'. Write viewer, operator, developer or locks,",
            Assert.Throws<ClusterException>(() => Rules(rules)).Message,
            StringComparison.Ordinal);

    private static AccessRules Rules(string rules) =>
        AccessRules.From(new ConfigurationBuilder()
            .AddInMemoryCollection(new Dictionary<string, string?> { ["Cluster:Access:billing"] = rules }).Build())!;
}
