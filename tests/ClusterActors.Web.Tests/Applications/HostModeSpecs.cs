using ClusterActors.Actors.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Web.Tests.Applications;

public class HostModeSpecs
{
    [Theory]
    [InlineData("ef", true, true, nameof(HostMode.Tool))]
    [InlineData("ef", false, false, nameof(HostMode.Tool))]
    [InlineData("Shop", true, true, nameof(HostMode.WithHandler))]
    [InlineData("Shop", true, false, nameof(HostMode.WithHandler))]
    [InlineData("Shop", false, true, nameof(HostMode.WebApplication))]
    [InlineData("Shop", false, false, nameof(HostMode.Job))]
    public void The_program_decides_first_then_the_handler_and_then_the_web_server(string program, bool hasHandler, bool hasWebServer, string mode)
    {
        var services = new ServiceCollection();
        if (hasWebServer)
            services.AddSingleton<IServer>(_ => throw new InvalidOperationException("The web server must not be created."));

        Assert.Equal(mode, HostMode.Of(new EntryProgram(program), services, hasHandler).GetType().Name);
    }
}
