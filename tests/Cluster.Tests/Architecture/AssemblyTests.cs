using System.Reflection;
using NetArchTest.Rules;

namespace Cluster.Tests.Architecture;

public sealed class AssemblyTests
{
    private static readonly Assembly Client = typeof(ClusterClient).Assembly;
    private static readonly Assembly LocalHosting = typeof(global::Cluster.LocalHosting.Control.ControlClient).Assembly;

    [Fact]
    public void ClientLibrary_DoesNotLoadTheSiloRuntime() =>
        Assert.DoesNotContain(Client.GetReferencedAssemblies(), name => name.Name == "Orleans.Runtime");

    [Fact]
    public void LocalEngine_KnowsNothingOfOrleans() =>
        Assert.DoesNotContain(LocalHosting.GetReferencedAssemblies(), name => name.Name!.StartsWith("Orleans", StringComparison.Ordinal));

    [Fact]
    public void SiloTypes_AreSealed_UnlessAbstractOrStatic()
    {
        var open = Types.InAssemblies(SiloAssemblies.All).That().AreClasses().And().AreNotSealed().And().AreNotAbstract().GetTypes()
            .Where(type => !IsGenerated(type))
            .Select(type => type.FullName);

        Assert.Empty(open);
    }

    private static bool IsGenerated(Type type) =>
        type.FullName!.Contains("OrleansCodeGen", StringComparison.Ordinal)
        || type.FullName.Contains('<', StringComparison.Ordinal)
        || type.GetCustomAttribute<System.CodeDom.Compiler.GeneratedCodeAttribute>() is not null;
}
