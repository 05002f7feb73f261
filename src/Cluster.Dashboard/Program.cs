using Cluster;
using Cluster.Dashboard;
using Cluster.Dashboard.Access;
using Cluster.Dashboard.Api;
using Cluster.Dashboard.Components;
using Cluster.Dashboard.Live;
using Cluster.Dashboard.Postgres;
using MudBlazor.Services;
using Orleans.Dashboard;

// Static assets are next to the executable, regardless of the working directory and the environment name.
var builder = WebApplication.CreateBuilder(new WebApplicationOptions { Args = args, ContentRootPath = AppContext.BaseDirectory });
builder.WebHost.UseStaticWebAssets();

builder.AddServiceDefaults();
builder.AddClusterConnection();
builder.Services.AddLive();
builder.Services.AddAccess(builder.Configuration);
builder.Services.AddForwardedPrefix();
builder.Services.AddApi();
builder.Services.AddSingleton<ClusterBackend>().AddSingleton<PostgresListener>();
builder.Services.AddRazorComponents().AddInteractiveServerComponents();
builder.Services.AddMudServices(mud => mud.SnackbarConfiguration.PositionClass = MudBlazor.Defaults.Classes.Position.BottomCenter);

var app = builder.Build();

app.UseConfiguredPathBase();
app.UseRouting();
app.UseExceptionHandler(Urls.Error, createScopeForErrors: true);
app.UseStatusCodePagesWithReExecute(Urls.NotFound, createScopeForStatusCodePages: true);
app.UseWhen(Urls.IsForPrograms, programs => programs.UseStatusCodePages());
app.UseMiddleware<SecurityHeadersMiddleware>();
app.UseMiddleware<SameOriginMiddleware>();
app.UseAuthentication();
app.UseAuthorization();
app.UseSignOuts();
app.UseAntiforgery();
app.UseMiddleware<OrleansPagesMiddleware>();
app.UseMiddleware<UnknownParametersMiddleware>();

app.MapGroup("").AllowAnonymous().ExcludeFromDescription().MapDefaultEndpoints();
app.MapStaticAssets().AllowAnonymous();
app.MapMetrics().ExcludeFromDescription();
app.MapOidcSignIn();
app.MapSignInLink();
app.MapSignOut();
app.MapApi();
app.MapOrleansDashboard(Urls.Orleans).RequireAuthorization(AccessScheme.Policy).ExcludeFromDescription();
app.MapRazorComponents<App>().AddInteractiveServerRenderMode();

var stopping = app.Lifetime.ApplicationStopping;
try
{
    app.Services.GetRequiredService<PostgresListener>().Start(stopping);
    await app.RunAsync();
}
catch (OperationCanceledException) when (stopping.IsCancellationRequested)
{
    // Stopped while still connecting to the first silo.
}
catch (ClusterException e)
{
    // Print only the message, because a stack trace would obscure its remedy. The log has both.
    await Console.Error.WriteLineAsync(e.Message);
    return 1;
}

return 0;
