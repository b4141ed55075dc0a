# Answers the same questions as SecurityAnswers.java. The tests in this folder compare the answers.
add_executable(security_answers security_answers.cc)
target_link_libraries(security_answers PRIVATE hayward_client)

# The same for AclAnswers.java.
add_executable(acl_answers acl_answers.cc)
target_link_libraries(acl_answers PRIVATE hayward_control)
