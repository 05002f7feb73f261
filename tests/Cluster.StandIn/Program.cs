using Cluster.LocalHosting;
using Cluster.LocalHosting.Engine;
using Cluster.StandIn;

// One executable plays all roles, so that the engine's tests need no real silo. The engine sets a service name for each program that it
// starts. Without one of those names, this process is the engine.
switch (Environment.GetEnvironmentVariable("OTEL_SERVICE_NAME"))
{
    case "silo" or "dashboard":
        await Service.RunAsync();
        return 0;
    case "tour":
        Console.WriteLine($"the tour sees {Environment.GetEnvironmentVariable("Orleans__ServiceId")}");
        return 0;
    default:
        var program = typeof(Service).Assembly.Location;
        return await EngineProgram.RunAsync(args, new ClusterPrograms(program, program, program));
}
