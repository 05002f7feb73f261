using Cluster.LocalHosting;
using Cluster.LocalHosting.Engine;
using Cluster.StandIn;

// One executable in all roles, so that the engine's tests need no real silo: the engine gives each program a name, and is none of them
// itself.
switch (Environment.GetEnvironmentVariable("OTEL_SERVICE_NAME"))
{
    case "silo" or "dashboard":
        await Service.RunAsync();
        return 0;
    case "tour":
        Console.WriteLine($"the tour sees {Environment.GetEnvironmentVariable("services__dashboard__http__0")}");
        return 0;
    default:
        var program = typeof(Service).Assembly.Location;
        return await EngineProgram.RunAsync(args, new ClusterPrograms(program, program, program));
}
