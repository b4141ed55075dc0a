import java.util.Scanner;
import javax.management.JMException;
import javax.management.JMRuntimeException;
import javax.management.MBeanServerConnection;
import javax.management.ObjectName;
import javax.management.remote.JMXConnectorFactory;
import javax.management.remote.JMXServiceURL;

/**
 * A remote JMX client. For each line "PORT PATTERN", it prints the attributes of the matching MBeans, and an empty
 * line.
 */
public class ReadBeans {
  public static void main(String[] arguments) throws Exception {
    for (var input = new Scanner(System.in); input.hasNext(); System.out.println()) {
      var url = new JMXServiceURL("service:jmx:rmi:///jndi/rmi://127.0.0.1:" + input.next() + "/jmxrmi");
      try (var connector = JMXConnectorFactory.connect(url)) {
        var server = connector.getMBeanServerConnection();
        for (var name : server.queryNames(new ObjectName(input.next()), null)) print(server, name);
      }
    }
  }

  private static void print(MBeanServerConnection server, ObjectName name) throws Exception {
    for (var attribute : server.getMBeanInfo(name).getAttributes()) {
      Object value;
      try {
        value = server.getAttribute(name, attribute.getName());
      } catch (JMException | JMRuntimeException failure) {
        value = failure;
      }
      String type = attribute.getType() + "/" + (value == null ? null : value.getClass().getSimpleName());
      System.out.println(name + "\t" + attribute.getName() + "\t" + type + "\t" + value);
    }
  }
}
